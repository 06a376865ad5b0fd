// kafka-dump-log: messages of the formats before Kafka 0.11
#include "records/batch.h"
#include "records/legacy/message.h"
#include "records/legacy/wrapper.h"
#include "tools/commands/dump_log.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

constexpr std::size_t kCrcPosition = 12;
constexpr std::size_t kMaxExpandedBytes = std::size_t{1} << 30;

records::Message parse_whole_message(ByteView bytes) {
  if (const auto message = records::parse_message(bytes)) return *message;
  throw Failure("org.apache.kafka.common.errors.CorruptRecordException",
                "A key or value exceeds its message");
}

std::string_view time_name(const records::Message& message) {
  if (message.magic == 0) return "NoTimestampType";
  return message.has_log_append_time() ? "LogAppendTime" : "CreateTime";
}

std::string checksum_text(ByteView bytes) {
  return concat(load_be<std::uint32_t>(bytes.data() + kCrcPosition));
}

void print_message(ByteView bytes, const records::Message& message, const LogOptions& options,
                   FunctionRef<void(std::int64_t)> see) {
  see(message.offset);
  if (!options.skips_metadata) {
    print(concat("| offset: ", message.offset, " ", time_name(message), ": ", message.timestamp,
                 " keySize: ", size_or_none(message.key), " valueSize: ", size_or_none(message.value),
                 " isValid: ", records::message_crc_is_valid(bytes), " crc: ", checksum_text(bytes)));
  }
  records::RecordView record;
  record.key = message.key;
  record.value = message.value;
  print_content(record, message.offset, options);
  print("\n");
}

// The messages in a compressed one. In magic 1 their offsets are relative: the last has that of the wrapper.
void print_inner_messages(const records::Message& wrapper, const LogOptions& options,
                          FunctionRef<void(std::int64_t)> see) {
  std::vector<Buffer> messages;
  records::InnerMessages inner(wrapper, kMaxExpandedBytes);
  for (;;) {
    const auto bytes = inner.next();
    if (!bytes) {
      throw Failure("org.apache.kafka.common.KafkaException",
                    concat("The message at offset ", wrapper.offset,
                           " is damaged: ", records::record_error_name(bytes.error())));
    }
    if (bytes->empty()) break;
    messages.emplace_back(bytes->begin(), bytes->end());
  }
  if (messages.empty()) return;
  const std::int64_t first =
      wrapper.magic == 0 ? 0 : wrapper.offset - parse_whole_message(messages.back()).offset;
  for (const Buffer& bytes : messages) {
    records::Message message = parse_whole_message(bytes);
    message.offset += first;
    if (wrapper.has_log_append_time()) {
      message.timestamp = wrapper.timestamp;
      message.attributes = wrapper.attributes;
    }
    print_message(bytes, message, options, see);
  }
}

}  // namespace

std::int64_t dump_message(const DumpedFile& file, std::int64_t position, std::int64_t end,
                          const LogOptions& options, FunctionRef<void(std::int64_t)> see) {
  Buffer bytes(records::kLogOverheadBytes);
  const auto read = [&](std::int64_t from, std::span<std::uint8_t> into) {
    const auto done = file.file().read_at(from, into);
    if (!done || *done != into.size())
      throw Failure("java.io.IOException", done ? "The file has become shorter" : done.error().to_string());
  };
  read(position, bytes);
  const std::size_t size =
      records::kLogOverheadBytes + load_be<std::uint32_t>(bytes.data() + records::position::kLength);
  if (static_cast<std::int64_t>(size) > end - position) return 0;
  bytes.resize(size);
  read(position, bytes);
  const records::Message message = parse_whole_message(bytes);
  const int codec = message.codec_number();
  print_line("offset: ", message.offset, " position: ", position, " ", time_name(message), ": ",
             message.timestamp, " size: ", bytes.size(), " magic: ", message.magic, " compresscodec: ",
             codec <= 4 ? records::codec_name(static_cast<records::Codec>(codec)) : "unknown",
             " crc: ", checksum_text(bytes), " isvalid: ", records::message_crc_is_valid(bytes));
  if (options.deep && codec == 0)
    print_message(bytes, message, options, see);
  else if (options.deep)
    print_inner_messages(message, options, see);
  return static_cast<std::int64_t>(bytes.size());
}

}  // namespace barnabas::tools
