#include "serde/framing.h"

#include "serde/source.h"
#include "serde/tests/support.h"

namespace barnabas::serde {
namespace {

TEST(Framing, IdComesBeforeThePayload) {
  const Buffer value = framed(258, Buffer{9});
  EXPECT_EQ(value, (Buffer{0, 0, 0, 1, 2, 9}));
  EXPECT_EQ(read_frame(value)->id, 258);
  EXPECT_THAT(read_frame(value)->payload.view, testing::ElementsAre(9));
  EXPECT_FALSE(read_frame(Buffer{0, 0, 0, 1}));
  EXPECT_FALSE(read_frame(as_bytes("plain text")));
}

TEST(Framing, HeaderHasTheGuidAndThePathToTheMessage) {
  const Buffer header = {1, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 255, 2, 4};
  const auto frame = read_frame(Buffer{9}, header);
  EXPECT_EQ(frame->guid, "00010203-0405-0607-0809-0a0b0c0d0eff");
  EXPECT_THAT(frame->payload.view, testing::ElementsAre(2, 4, 9));
}

TEST(Source, ReferencesStayInTheContextAndMayFormACircle) {
  const Source source{Format::kJson, R"({"$ref":"b"})", {{"b", "s", 1}}};
  std::vector<std::string> asked;
  const auto find = [&](const Reference& reference) -> Result<Source, std::string> {
    asked.push_back(reference.subject);
    return source;
  };
  EXPECT_TRUE(parse_source(source, ".c", find, Origin::kNew));
  EXPECT_THAT(asked, testing::ElementsAre(":.c:s"));
  EXPECT_EQ(in_context(".c", ":.:s"), "s");
}

}  // namespace
}  // namespace barnabas::serde
