#include "common/encoding/text_encoding.h"

#include <gtest/gtest.h>

#include "common/encoding/unicode_escape.h"
#include "common/strings/text.h"

namespace barnabas {
namespace {

using namespace std::string_literals;

// Encodes ASCII text as UTF-16.
std::string wide(std::string_view text, bool big_endian) {
  std::string bytes;
  for (const char c : text) {
    bytes += big_endian ? '\0' : c;
    bytes += big_endian ? c : '\0';
  }
  return bytes;
}

std::string error_of(std::string bytes) {
  const auto text = text_of_file(std::move(bytes));
  return text ? concat("text: ", *text) : text.error();
}

TEST(TextOfFile, ConvertsUnicodeEncodingsToUtf8) {
  const std::string plain = "log.dirs=/data\r\nnode.id=1\r\n";
  EXPECT_EQ(text_of_file(plain), plain);
  EXPECT_EQ(text_of_file(concat("\xEF\xBB\xBF", plain)), plain);
  EXPECT_EQ(text_of_file(concat("\xFF\xFE", wide(plain, false))), plain);
  EXPECT_EQ(text_of_file(concat("\xFE\xFF", wide(plain, true))), plain);
  EXPECT_EQ(text_of_file("\xFF\xFE\xE9\0=\0\x3D\xD8\x00\xDE"s), "é=😀");
}

TEST(TextOfFile, RemovesTheMarksOfConcatenatedFiles) {
  EXPECT_EQ(text_of_file("\xEF\xBB\xBF"
                         "a=1\n\xEF\xBB\xBF"
                         "b=2\n"),
            "a=1\nb=2\n");
}

TEST(TextOfFile, KeepsOtherBytes) {
  EXPECT_EQ(text_of_file("a=caf\xE9"), "a=caf\xE9");
  EXPECT_EQ(text_of_file(""), "");
}

TEST(TextOfFile, ErrorsNameTheEncoding) {
  EXPECT_EQ(error_of("\xFF\xFE\0\0a\0\0\0"s), "is UTF-32; save it as UTF-8");
  EXPECT_EQ(error_of("\xFF\xFE"s + "a"), "is UTF-16 that ends within a character; save it as UTF-8");
  EXPECT_EQ(error_of("\xFF\xFE\x3D\xD8"s + "a\0"s),
            "is broken UTF-16, with half a surrogate pair; save it as UTF-8");
  for (const std::string& bytes : {"a=1\n\0\0\0"s, wide("a=1", false), wide("a=1", true)})
    EXPECT_EQ(error_of(bytes),
              "contains zero bytes: not a text file, or an unknown encoding; save it as UTF-8");
}

TEST(Utf8, IsRecognized) {
  EXPECT_TRUE(is_utf8("a é € 😀"));
  EXPECT_FALSE(is_utf8("caf\xE9"));
  EXPECT_FALSE(is_utf8("\xC0\x80"));
  EXPECT_FALSE(is_utf8("\xED\xA0\x80"));
  EXPECT_FALSE(is_utf8("\xE2\x82"));
}

TEST(UnicodeEscape, TakesPairsWholeAndHalvesAlone) {
  std::string_view rest = R"(\u00e9\uD83D\ude00\ud83d\u0041\ude00\u-123)";
  for (const std::uint32_t code : {0xE9U, 0x1F600U, 0xD83DU, 0x41U, 0xDE00U})
    EXPECT_EQ(take_unicode_escape(rest), code);
  EXPECT_EQ(take_unicode_escape(rest), std::nullopt);
  EXPECT_EQ(rest, R"(\u-123)");
}

TEST(Latin1, IsConvertedToUtf8) {
  EXPECT_EQ(latin1_to_utf8("caf\xE9"), "café");
  EXPECT_EQ(latin1_to_utf8("café"), "cafÃ©");
}

}  // namespace
}  // namespace barnabas
