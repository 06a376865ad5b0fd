#include "records/legacy/up_conversion.h"

#include "records/legacy/tests/message_sets.h"
#include "records/record.h"

namespace barnabas::records {
namespace {

using testing::join;
using testing::kThen;
using testing::message;
using testing::message_set;
using testing::SampleMessage;
using testing::wrapper;

constexpr Codec kOldCodecs[] = {Codec::kGzip, Codec::kSnappy, Codec::kLz4};

testing::Text nullable_text_of(const std::optional<ByteView>& bytes) {
  return bytes ? testing::Text(as_text(*bytes)) : std::nullopt;
}

std::vector<SampleMessage> records_of(const Buffer& bytes) {
  const BatchView batch(bytes);
  EXPECT_TRUE(batch.crc_is_valid());
  BatchRecords walk(batch);
  std::vector<SampleMessage> found;
  while (const RecordView* record = walk.next())
    found.push_back(
        {walk.offset(), walk.timestamp(), nullable_text_of(record->key), nullable_text_of(record->value)});
  EXPECT_EQ(walk.fault(), RecordFault::kNone);
  return found;
}

std::vector<SampleMessage> up_converted(const Buffer& set) {
  const auto result = up_convert(set, {});
  EXPECT_TRUE(result) << (result ? "" : result.error().message);
  return result ? records_of(result->batch) : std::vector<SampleMessage>();
}

std::optional<RecordError> fault_of(const Buffer& set, const UpConversion& options = {}) {
  const auto result = up_convert(set, options);
  return result ? std::nullopt : std::optional(result.error().error);
}

const std::vector<SampleMessage> kThree = {
    {0, kThen, "a", "1"}, {1, kThen + 5, std::nullopt, "2"}, {2, kThen - 5, "c", std::nullopt}};

std::vector<SampleMessage> without_times(std::vector<SampleMessage> samples) {
  for (SampleMessage& sample : samples) sample.timestamp = kNoTimestamp;
  return samples;
}

TEST(UpConversion, KeepsKeysValuesAndTimestamps) {
  EXPECT_EQ(up_converted(message_set(1, kThree)), kThree);
  EXPECT_EQ(up_converted(message_set(0, kThree)), without_times(kThree));
}

TEST(UpConversion, IgnoresTheOffsetsOfTheClient) {
  auto samples = kThree;
  samples[0].offset = 70;
  samples[1].offset = 70;
  EXPECT_EQ(up_converted(message_set(1, samples)), kThree);
}

TEST(UpConversion, ReadsWrappersOfEveryCodec) {
  for (const Codec codec : kOldCodecs) {
    const Buffer relative = wrapper(1, codec, message_set(1, kThree), 2, kThen + 5);
    EXPECT_EQ(up_converted(relative), kThree) << codec_name(codec);
    EXPECT_EQ(BatchView(up_convert(relative, {})->batch).codec(), codec);
    EXPECT_EQ(up_converted(wrapper(0, codec, message_set(0, kThree))), without_times(kThree));
  }
}

TEST(UpConversion, AcceptsTheWrongLz4HeaderChecksumOnlyInMagicZero) {
  for (const std::int8_t magic : {std::int8_t{0}, std::int8_t{1}}) {
    Buffer set = wrapper(magic, Codec::kLz4, message_set(magic, kThree));
    set[(magic == 0 ? 26 : 34) + 6] ^= 0x55;
    const auto fault = fault_of(testing::sealed(set));
    EXPECT_EQ(fault, magic == 0 ? std::nullopt : std::optional(RecordError::kUnknown));
  }
}

TEST(UpConversion, UsesTheCodecOfTheTopic) {
  const auto result = up_convert(message_set(1, kThree), {.codec = Codec::kZstd, .level = 1});
  EXPECT_EQ(BatchView(result->batch).codec(), Codec::kZstd);
  EXPECT_EQ(records_of(result->batch), kThree);
}

TEST(UpConversion, LogAppendTimeOfAWrapperAppliesToAllMessages) {
  const auto result = up_convert(wrapper(1, Codec::kGzip, message_set(1, kThree), 2, kThen + 77, 0x08), {});
  ASSERT_TRUE(result);
  EXPECT_TRUE(result->claims_log_append_time);
  for (const SampleMessage& sample : records_of(result->batch)) EXPECT_EQ(sample.timestamp, kThen + 77);
  EXPECT_FALSE(up_convert(message_set(1, kThree), {})->claims_log_append_time);
}

TEST(UpConversion, IgnoresATruncatedLastMessage) {
  Buffer set = message_set(1, kThree);
  set.pop_back();
  EXPECT_EQ(up_converted(set), std::vector(kThree.begin(), kThree.begin() + 2));
  const Buffer one = message(1, kThree[0]);
  for (std::size_t size = 0; size < one.size(); ++size)
    EXPECT_TRUE(is_empty_message_set(ByteView(one).first(size))) << size;
  EXPECT_FALSE(is_empty_message_set(one));
  Buffer inner = message_set(1, kThree);
  inner.pop_back();
  EXPECT_EQ(up_converted(wrapper(1, Codec::kGzip, inner)).size(), 2u);
}

TEST(UpConversion, InvalidMessagesHaveKafkasError) {
  const Buffer good = message(1, kThree[0]);
  Buffer flipped = good;
  flipped.back() ^= 1;
  EXPECT_EQ(fault_of(flipped), RecordError::kCorruptMessage);
  EXPECT_EQ(fault_of(join({good, flipped})), RecordError::kCorruptMessage);
  Buffer short_length = good;
  store_be(short_length.data() + 8, std::int32_t{13});
  EXPECT_EQ(fault_of(short_length), RecordError::kCorruptMessage);
  Buffer long_key = good;
  store_be(long_key.data() + 26, std::int32_t{1'000'000'000});
  EXPECT_EQ(fault_of(testing::sealed(long_key)), RecordError::kUnknown);
  EXPECT_EQ(fault_of(message(3, kThree[0])), RecordError::kCorruptMessage);
  EXPECT_EQ(fault_of(join({good, message(0, kThree[0])})), RecordError::kInvalidRecord);
  EXPECT_EQ(fault_of(message(1, {0, -2, "a", "1"})), RecordError::kUnknown);
  EXPECT_EQ(fault_of(good, {.max_message_bytes = static_cast<std::int32_t>(good.size()) - 1}),
            RecordError::kMessageTooLarge);
}

TEST(UpConversion, InvalidWrappersHaveKafkasError) {
  const Buffer inner = message_set(1, kThree);
  const Buffer good = wrapper(1, Codec::kGzip, inner, 2);
  EXPECT_EQ(fault_of(join({good, good})), RecordError::kInvalidRecord);
  EXPECT_EQ(fault_of(join({message(1, kThree[0]), good})), RecordError::kInvalidRecord);
  EXPECT_EQ(fault_of(wrapper(1, Codec::kGzip, good, 2)), RecordError::kInvalidRecord) << "nested";
  EXPECT_EQ(fault_of(wrapper(1, Codec::kZstd, inner, 2)), RecordError::kInvalidRecord);
  EXPECT_EQ(fault_of(wrapper(1, Codec::kGzip, message_set(0, kThree), 2)), RecordError::kInvalidRecord);
  EXPECT_EQ(fault_of(wrapper(1, Codec::kGzip, inner, 1)), RecordError::kInvalidRecord) << "offset too low";
  EXPECT_EQ(fault_of(wrapper(1, Codec::kGzip, {})), RecordError::kInvalidRecord);
  EXPECT_EQ(fault_of(message(1, {0, 0, std::nullopt, std::nullopt}, 1)), RecordError::kInvalidRecord);
  EXPECT_EQ(fault_of(message(1, {0, 0, std::nullopt, "no gzip"}, 1)), RecordError::kUnknown);
  EXPECT_EQ(fault_of(message(1, kThree[0], 7)), RecordError::kUnknown);
  Buffer flipped = inner;
  flipped.back() ^= 1;
  EXPECT_EQ(fault_of(wrapper(1, Codec::kSnappy, flipped, 2)), RecordError::kCorruptMessage);
  Buffer short_length = inner;
  store_be(short_length.data() + 8, std::int32_t{-1});
  EXPECT_EQ(fault_of(wrapper(1, Codec::kLz4, short_length, 2)), RecordError::kCorruptMessage);
}

TEST(UpConversion, DeclaredLengthsAllocateNothing) {
  Buffer inner = message_set(1, kThree);
  store_be(inner.data() + 8, std::int32_t{INT32_MAX});
  EXPECT_EQ(fault_of(wrapper(1, Codec::kGzip, inner)), RecordError::kInvalidRecord);
}

TEST(UpConversion, AWrapperExpandsOnlyToTheLimit) {
  const Buffer bomb = wrapper(1, Codec::kGzip, message(1, {0, 0, "k", std::string(4 << 20, 'x')}));
  EXPECT_LT(bomb.size(), 8000u);
  EXPECT_EQ(fault_of(bomb, {.max_expanded_bytes = 1 << 20}), RecordError::kMessageTooLarge);
  EXPECT_EQ(fault_of(bomb), std::nullopt);
}

ValidationOptions produce_two() {
  ValidationOptions options;
  options.topic = "orders";
  options.partition = 3;
  options.produce_version = 2;
  options.now_ms = kThen;
  return options;
}

TEST(MessageSetValidation, AppliesTheRulesOfTheTopic) {
  const Buffer set = message_set(1, kThree);
  ValidationOptions options = produce_two();
  ASSERT_TRUE(validate_message_set(set, options));
  EXPECT_EQ(validate_message_set(set, options)->batch.count(), 3);
  options.timestamp_type = TimestampType::kLogAppendTime;
  EXPECT_EQ(validate_message_set(set, options)->batch.max_timestamp(), kThen);
  const Buffer claims = wrapper(1, Codec::kGzip, set, 2, kThen, 0x08);
  EXPECT_EQ(validate_message_set(claims, options).error().error, RecordError::kInvalidTimestamp);
  options = produce_two();
  options.compacted = true;
  const auto without_key = validate_message_set(set, options);
  ASSERT_FALSE(without_key);
  EXPECT_EQ(without_key.error().error, RecordError::kInvalidRecord);
  EXPECT_EQ(without_key.error().records.at(0).batch_index, 1);
  options = produce_two();
  options.timestamp_after_max_ms = 1;
  EXPECT_EQ(validate_message_set(set, options).error().error, RecordError::kInvalidTimestamp);
}

TEST(MessageSetValidation, AcceptsBatches) {
  const Buffer batch = up_convert(message_set(1, kThree), {.codec = Codec::kZstd})->batch;
  EXPECT_TRUE(validate_message_set(batch, produce_two()));
  EXPECT_EQ(validate_message_set(join({batch, batch}), produce_two()).error().error,
            RecordError::kInvalidRecord);
}

}  // namespace
}  // namespace barnabas::records
