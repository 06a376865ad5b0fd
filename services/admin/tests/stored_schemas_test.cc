#include "services/admin/scan/stored_schemas.h"

#include <gtest/gtest.h>

#include "common/resources/memory_shares.h"
#include "common/strings/text.h"

namespace barnabas::services::scan {
namespace {

// An empty value stands for a tombstone.
Record stored_version(std::string_view subject, std::string_view value, std::string_view more = "") {
  const std::string key = concat(R"({"keytype":"SCHEMA","version":1,"subject":")", subject, '"', more, "}");
  Record record{.key = Buffer(key.begin(), key.end())};
  if (!value.empty()) record.value = Buffer(value.begin(), value.end());
  return record;
}

TEST(StoredSchemasTest, KeepsAnIdUntilItsLastVersionHasATombstone) {
  StoredSchemas schemas;
  for (const char* subject : {"a", "b"})
    schemas.apply(stored_version(subject, R"({"id":7,"schema":"x","deleted":true})"));
  schemas.apply(stored_version("a", ""));
  EXPECT_EQ(schemas.by_version({"a", 1}), nullptr);
  EXPECT_NE(schemas.by_id(7), nullptr);
  schemas.apply(stored_version("b", ""));
  EXPECT_EQ(schemas.by_id(7), nullptr);
}

TEST(StoredSchemasTest, IgnoresOtherContextsLostRacesAndInvalidRecords) {
  StoredSchemas schemas;
  schemas.apply(stored_version(":.other:a", R"({"id":7,"schema":"other"})"));
  schemas.apply(stored_version("a", R"({"id":7,"schema":"first"})"));
  schemas.apply(stored_version("a", R"({"id":8,"schema":"late"})", R"(,"seq":5)"));
  schemas.apply(stored_version("a", "["));
  ASSERT_NE(schemas.by_id(7), nullptr);
  EXPECT_EQ(schemas.by_id(7)->source.text, "first");
  EXPECT_EQ(schemas.by_id(8), nullptr);
}

struct SchemaTopicTimers final : client::Sender {
  void send(client::Target, std::unique_ptr<client::Call>) override {}
  void after(std::chrono::milliseconds, client::Callback<void> done) override {
    waiting.push_back(std::move(done));
  }

  std::vector<client::Callback<void>> waiting;
};

TEST(SchemaTopicReaderTest, AllReadersShareOneLimitUntilTheirTimersEnd) {
  SchemaTopicTimers timers;
  SchemaTopicReader first(timers), second(timers);
  const auto schemas = std::make_shared<const StoredSchemas>();
  const std::size_t bytes = shares::kSchemaCache.size() / 3 * 2;
  first.keep({}, schemas, bytes);
  second.keep({}, schemas, bytes);
  EXPECT_EQ(schemas.use_count(), 2);
  timers.waiting.clear();
  EXPECT_EQ(schemas.use_count(), 1);
  second.keep({}, schemas, bytes);
  EXPECT_EQ(schemas.use_count(), 2);
}

}  // namespace
}  // namespace barnabas::services::scan
