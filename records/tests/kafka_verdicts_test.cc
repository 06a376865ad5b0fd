// Compares our error codes for payloads with those of an Apache Kafka 4.3.1 broker, recorded in
// kafka_verdicts.data and, for compressed streams, in kafka_codec_verdicts.data.
#include <fstream>
#include <map>
#include <sstream>

#include "common/strings/text.h"
#include "records/tests/golden.h"
#include "records/validation.h"

namespace barnabas::records {
namespace {

// Kafka's error codes.
int code_of(RecordError error) {
  switch (error) {
    case RecordError::kCorruptMessage:
      return 2;
    case RecordError::kInvalidRecord:
      return 87;
    case RecordError::kInvalidTimestamp:
      return 32;
    case RecordError::kUnsupportedForMessageFormat:
      return 43;
    case RecordError::kMessageTooLarge:
      return 10;
    case RecordError::kUnsupportedCompressionType:
      return 76;
    case RecordError::kUnknown:
      return -1;
  }
  return -1;
}

// Intended differences (docs/differences.md): name and our error code.
const std::map<std::string, int> kDifferences = {
    {"varint_long", 87},
    // Kafka's broker accepts these, but its consumer cannot read them.
    {"lz4_empty_block_first", 87},
    {"lz4_empty_block_middle", 87},
    // A truncated second stream.
    {"gz_tail_header_only", -1},
    {"zs_tail_cut_frame", -1},
    {"zs_tail_cut_magic", -1},
};

// The options of the topics used in the recording.
ValidationOptions options_of(const std::string& topic, std::int64_t now_ms) {
  ValidationOptions options;
  options.topic = topic;
  options.now_ms = now_ms;
  if (topic == "comp") options.compacted = true;
  if (topic == "lat") options.timestamp_type = TimestampType::kLogAppendTime;
  if (topic == "tight") options.timestamp_before_max_ms = options.timestamp_after_max_ms = 1000;
  if (topic == "lz") options.compression.codec = Codec::kLz4;
  if (topic == "unc") options.compression.codec = Codec::kNone;
  if (topic == "small") options.max_message_bytes = 200;
  return options;
}

// Returns the number of compared payloads.
int compare_verdicts(const std::string& path) {
  std::ifstream file(path);
  EXPECT_TRUE(file) << "run the tests in the project's root directory";
  std::int64_t now_ms = 0;
  int compared = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("# now ")) now_ms = parse_number<std::int64_t>(line.substr(6)).value() + 4000;
    if (line.starts_with("#")) continue;
    std::istringstream words(line);
    std::string name, topic, refused, hex;
    std::int16_t version = 0;
    int expected = 0;
    words >> name >> topic >> version >> expected >> refused >> hex;
    const Buffer payload = hex == "-" ? Buffer() : from_hex(hex);
    ValidationOptions options = options_of(topic, now_ms);
    options.produce_version = version;
    const auto result = validate_produce(payload, options);
    SCOPED_TRACE(concat(name, ": ", result ? "accepted" : result.error().message));
    const auto difference = kDifferences.find(name);
    EXPECT_EQ(result ? 0 : code_of(result.error().error),
              difference == kDifferences.end() ? expected : difference->second);
    if (refused != "-" && !result) {
      std::string indices;
      for (const RefusedRecord& record : result.error().records) {
        indices += concat(indices.empty() ? "" : ",", record.batch_index);
      }
      EXPECT_EQ(indices, refused);
    }
    ++compared;
  }
  return compared;
}

TEST(KafkaVerdicts, MatchOurs) {
  EXPECT_GE(compare_verdicts("records/tests/kafka_verdicts.data"), 80);
}

TEST(KafkaVerdicts, OnCompressedStreamsMatchOurs) {
  EXPECT_GE(compare_verdicts("records/tests/kafka_codec_verdicts.data"), 150);
}

}  // namespace
}  // namespace barnabas::records
