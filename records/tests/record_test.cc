#include "records/record.h"

#include "common/random.h"
#include "common/strings/text.h"
#include "records/batch_builder.h"
#include "records/compression.h"
#include "records/tests/golden.h"

namespace barnabas::records {
namespace {

std::string text_of(const std::optional<ByteView>& bytes) {
  return bytes ? std::string(as_text(*bytes)) : "(null)";
}

void expect_golden_records(const BatchView& batch) {
  BatchRecords walk(batch);
  const RecordView* record = walk.next();
  ASSERT_NE(record, nullptr);
  EXPECT_EQ(walk.offset(), 0);
  EXPECT_EQ(walk.timestamp(), 1700000000000);
  EXPECT_EQ(text_of(record->key), "k1");
  EXPECT_EQ(text_of(record->value), "value one, value one, value one, value one");
  std::vector<std::string> headers;
  record->headers.for_each([&](const HeaderView& header) {
    headers.push_back(std::string(header.key) + "=" + text_of(header.value));
  });
  EXPECT_EQ(headers, (std::vector<std::string>{"h=x", "null=(null)"}));
  record = walk.next();
  ASSERT_NE(record, nullptr);
  EXPECT_EQ(walk.offset(), 1);
  EXPECT_EQ(walk.timestamp(), 1700000000250);
  EXPECT_EQ(record->key, std::nullopt);
  EXPECT_EQ(text_of(record->value), "second");
  EXPECT_TRUE(record->headers.empty());
  record = walk.next();
  ASSERT_NE(record, nullptr);
  EXPECT_EQ(walk.timestamp(), 1699999999999);
  EXPECT_EQ(text_of(record->key), "k3");
  EXPECT_EQ(record->value, std::nullopt);
  EXPECT_EQ(walk.next(), nullptr);
  EXPECT_EQ(walk.fault(), RecordFault::kNone);
  EXPECT_EQ(walk.next(), nullptr);
}

TEST(BatchRecords, ReadsKafkasBatchesInEveryCodec) {
  for (const GoldenBatch& golden : kJavaBatches) {
    SCOPED_TRACE(codec_name(golden.codec));
    const Buffer bytes = from_hex(golden.hex);
    const BatchView batch{ByteView(bytes)};
    ASSERT_TRUE(batch.crc_is_valid());
    EXPECT_EQ(batch.codec(), golden.codec);
    EXPECT_EQ(batch.producer_id(), 4711);
    EXPECT_EQ(batch.base_sequence(), 17);
    expect_golden_records(batch);
  }
}

TEST(BatchRecords, LogAppendTimeAppliesToEveryRecord) {
  Buffer bytes = from_hex(kJavaBatches[0].hex);
  set_max_timestamp(bytes, TimestampType::kLogAppendTime, 99);
  BatchRecords walk{BatchView{ByteView(bytes)}};
  int seen = 0;
  for (; walk.next(); ++seen) EXPECT_EQ(walk.timestamp(), 99);
  EXPECT_EQ(seen, 3);
}

RecordFault walk_to_the_end(const BatchView& batch, const RecordLimits& limits = {}) {
  BatchRecords walk(batch, limits);
  while (const RecordView* record = walk.next()) {
    record->headers.for_each([](const HeaderView& header) { ASSERT_LT(header.key.size(), 10'000'000u); });
  }
  return walk.fault();
}

TEST(BatchRecords, TruncatedRecordsAreAFault) {
  for (const GoldenBatch& golden : kJavaBatches) {
    const Buffer whole = from_hex(golden.hex);
    for (std::size_t size = kBatchHeaderBytes; size < whole.size(); ++size) {
      Buffer cut(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(size));
      store_be(cut.data() + position::kLength, static_cast<std::int32_t>(size - kLogOverheadBytes));
      EXPECT_NE(walk_to_the_end(BatchView{ByteView(cut)}), RecordFault::kNone)
          << codec_name(golden.codec) << " cut to " << size;
    }
  }
}

TEST(BatchRecords, WrongRecordCountsAreFaults) {
  for (const GoldenBatch& golden : kJavaBatches) {
    Buffer bytes = from_hex(golden.hex);
    for (std::int32_t count : {4, 1000, INT32_MAX}) {
      store_be(bytes.data() + position::kCount, count);
      EXPECT_EQ(walk_to_the_end(BatchView{ByteView(bytes)}), RecordFault::kTooFew)
          << codec_name(golden.codec);
    }
    for (std::int32_t count : {-1, INT32_MIN, 2}) {
      store_be(bytes.data() + position::kCount, count);
      EXPECT_EQ(walk_to_the_end(BatchView{ByteView(bytes)}), RecordFault::kMalformed)
          << codec_name(golden.codec) << count;
    }
  }
}

TEST(BatchRecords, UnknownCodecIsAFault) {
  Buffer bytes = from_hex(kJavaBatches[0].hex);
  for (int codec : {5, 6, 7}) {
    bytes[position::kAttributes + 1] = static_cast<std::uint8_t>(codec);
    EXPECT_EQ(walk_to_the_end(BatchView{ByteView(bytes)}), RecordFault::kUnknownCodec);
  }
}

// A batch with the given bytes as its records.
Buffer around(std::string_view hex, std::int32_t count = 1) {
  Buffer bytes = BatchBuilder().build();
  const Buffer section = from_hex(hex);
  bytes.insert(bytes.end(), section.begin(), section.end());
  store_be(bytes.data() + position::kLength, static_cast<std::int32_t>(bytes.size() - kLogOverheadBytes));
  store_be(bytes.data() + position::kCount, count);
  seal_batch(bytes);
  return bytes;
}

TEST(BatchRecords, RejectsInvalidLengths) {
  EXPECT_EQ(walk_to_the_end(BatchView(around("0c 00 00 00 01 01 00"))), RecordFault::kNone);
  for (const char* bad : {
           "0e 00 00 00 01 01 00",                     // record longer than the section
           "0a 00 00 00 01 01 00",                     // record shorter than its fields
           "0e 00 00 00 01 01 00 00",                  // an extra byte inside the record
           "0c 00 00 00 01 01 00 00",                  // and after it
           "00",                                       // no body
           "01 00 00 00 01 01 00",                     // negative length
           "0c 00 00 00 06 01 00",                     // key longer than the record
           "0c 00 00 00 01 fe 00",                     // unterminated value length
           "0c 00 00 00 01 01 02",                     // a missing header
           "0c 00 00 00 01 01 01",                     // negative header count
           "16 00 00 00 01 01 feffffff0f 00",          // two billion headers
           "10 00 00 00 01 01 02 01 01",               // header with a null key
           "14 00 00 00 01 01 02 02 61 04",            // truncated header value
           "feffffffffff01 00 00 00 01 01 00",         // varint of seven bytes
           "20 00 ffffffffffffffffffff01 00 01 01 00"  // varlong of eleven
       }) {
    EXPECT_NE(walk_to_the_end(BatchView(around(bad))), RecordFault::kNone) << bad;
  }
}

TEST(BatchRecords, HandlesRandomCorruption) {
  auto random = seeded_random(11);
  for (const GoldenBatch& golden : kJavaBatches) {
    const Buffer good = from_hex(golden.hex);
    for (int round = 0; round < 4000; ++round) {
      Buffer bad = good;
      for (std::uint64_t i = 0; i <= random->below(4); ++i) {
        bad[kBatchHeaderBytes + random->below(bad.size() - kBatchHeaderBytes)] =
            static_cast<std::uint8_t>(random->next());
      }
      EXPECT_LE(walk_to_the_end(BatchView{ByteView(bad)}), RecordFault::kUnknownCodec);
    }
  }
}

TEST(BatchRecords, StopsDecompressionBombsAtTheLimits) {
  const Buffer zeros(8 << 20, 0);
  for (Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    BatchOptions options;
    options.codec = codec;
    BatchBuilder builder(options);
    for (int i = 0; i < 4; ++i) builder.add(1, std::nullopt, ByteView(zeros).first(2 << 20));
    const Buffer bytes = builder.build();
    const BatchView batch{ByteView(bytes)};
    EXPECT_EQ(walk_to_the_end(batch), RecordFault::kNone) << codec_name(codec);
    RecordLimits limits;
    limits.max_batch_bytes = 6 << 20;
    EXPECT_EQ(walk_to_the_end(batch, limits), RecordFault::kTooLarge) << codec_name(codec);
    limits = {};
    limits.max_record_bytes = 2 << 20;
    EXPECT_EQ(walk_to_the_end(batch, limits), RecordFault::kTooLarge) << codec_name(codec);
  }
}

TEST(BatchRecords, LargeRecordsAreReadWithoutHoldingThem) {
  const std::string large(3 << 20, 'x');
  const HeaderView header{"h", as_bytes(large)};
  for (Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    SCOPED_TRACE(codec_name(codec));
    BatchOptions options;
    options.codec = codec;
    BatchBuilder builder(options);
    builder.add(100, as_bytes("small"), as_bytes("1"));
    builder.add(105, as_bytes(large), std::nullopt);
    builder.add(103, std::nullopt, as_bytes(large), {&header, 1});
    builder.add(104, as_bytes("last"), as_bytes("4"));
    const std::size_t plain_bytes = builder.uncompressed_size() - kBatchHeaderBytes;
    const Buffer bytes = builder.build();
    BatchRecords walk(BatchView{ByteView(bytes)}, {.held_record_bytes = 1000});
    std::string seen;
    while (const RecordView* record = walk.next())
      seen += concat(walk.offset(), ' ', walk.timestamp(), ' ', text_of(record->key), ' ',
                     text_of(record->value), '\n');
    EXPECT_EQ(seen, "0 100 small 1\n1 105  (null)\n2 103 (null) \n3 104 last 4\n");
    EXPECT_EQ(walk.fault(), RecordFault::kNone);
    EXPECT_EQ(walk.bytes_read(), plain_bytes);
  }
}

TEST(BatchRecords, FindsFaultsInRecordsThatAreNotHeld) {
  const std::string large(3 << 20, 'x');
  BatchBuilder builder;
  builder.add(100, as_bytes("key"), as_bytes(large));
  const Buffer plain = builder.build();
  const auto fault_of = [&](const Buffer& records) {
    Buffer bytes(plain.begin(), plain.begin() + kBatchHeaderBytes);
    const Buffer packed = compress(Codec::kZstd, records);
    bytes.insert(bytes.end(), packed.begin(), packed.end());
    store_be(bytes.data() + position::kLength, static_cast<std::int32_t>(bytes.size() - kLogOverheadBytes));
    bytes[position::kAttributes + 1] = static_cast<std::uint8_t>(Codec::kZstd);
    BatchRecords walk(BatchView{ByteView(bytes)}, {.held_record_bytes = 1000});
    while (walk.next() != nullptr) {
    }
    return walk.fault();
  };
  const Buffer good(plain.begin() + kBatchHeaderBytes, plain.end());
  EXPECT_EQ(fault_of(good), RecordFault::kNone);
  EXPECT_EQ(fault_of(Buffer(good.begin(), good.end() - 2)), RecordFault::kTooFew);
  Buffer bad = good;
  bad.push_back(0);
  EXPECT_EQ(fault_of(bad), RecordFault::kMalformed);
  bad = good;
  bad.back() = 2;  // a missing header
  EXPECT_EQ(fault_of(bad), RecordFault::kMalformed);
  bad = good;
  bad[7] = 0x7f;  // a wrong key length
  EXPECT_EQ(fault_of(bad), RecordFault::kMalformed);
}

TEST(ControlRecords, AreReadFromKafkasBatches) {
  const Buffer leader_change = from_hex(kLeaderChangeBatch);
  BatchRecords walk{BatchView{ByteView(leader_change)}};
  const RecordView* record = walk.next();
  ASSERT_TRUE(record && record->key);
  const auto key = parse_control_key(*record->key);
  ASSERT_TRUE(key);
  EXPECT_EQ(key->type, control_type::kLeaderChange);
  EXPECT_EQ(key->version, 0);
  EXPECT_EQ(parse_end_transaction(*record), std::nullopt);

  const Buffer marker_bytes = from_hex(kCommitMarkerBatch);
  BatchRecords markers{BatchView{ByteView(marker_bytes)}};
  record = markers.next();
  ASSERT_NE(record, nullptr);
  const auto marker = parse_end_transaction(*record);
  ASSERT_TRUE(marker);
  EXPECT_TRUE(marker->committed);
  EXPECT_EQ(marker->coordinator_epoch, 7);
  EXPECT_EQ(parse_control_key(from_hex("000000")), std::nullopt);
  EXPECT_EQ(parse_control_key(from_hex("ffff0000")), std::nullopt);
}

}  // namespace
}  // namespace barnabas::records
