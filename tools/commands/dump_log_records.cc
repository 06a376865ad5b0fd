// kafka-dump-log: the content of records.
#include <cctype>

#include "client/coordinator_record.h"
#include "client/message_json.h"
#include "protocol/json/control_records.h"
#include "records/batch_builder.h"
#include "tools/commands/dump_log.h"
#include "tools/console/record_printer.h"

namespace barnabas::tools {
namespace {

namespace control_type = records::control_type;
using client::CoordinatorLog;
using protocol::Reader;

template <class T>
T decoded_or_throw(Result<T, std::string> decoded) {
  if (!decoded) throw runtime_exception(decoded.error());
  return std::move(*decoded);
}

// "PARTITION_CHANGE_RECORD" of "PartitionChangeRecord"
std::string type_name(std::string_view name) {
  std::string out;
  for (const char letter : name) {
    if (std::isupper(static_cast<unsigned char>(letter)) != 0 && !out.empty()) out += '_';
    out += static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  }
  return out;
}

std::string metadata_json(ByteView value) {
  Reader reader(value);
  if (const std::uint32_t frame = reader.unsigned_varint(); frame != 1) {
    throw runtime_exception("Could not deserialize metadata record due to unknown frame version ", frame,
                            "(only frame version 1 is supported)");
  }
  const auto type = static_cast<std::int16_t>(reader.unsigned_varint());
  const auto version = static_cast<std::int16_t>(reader.unsigned_varint());
  std::string out;
  const bool known = protocol::with_metadata_record(type, [&]<class Record>() {
    out = concat("{\"type\":\"", type_name(Record::kName), "\",\"version\":", version,
                 ",\"data\":", decoded_or_throw(client::message_json<Record>(reader, version)), "}");
  });
  if (!known) throw runtime_exception("Unknown metadata id ", type);
  return out;
}

DecodedRecord decode_metadata(const records::RecordView& record, std::int64_t offset) {
  try {
    return {.key = {}, .value = metadata_json(record.value.value_or(ByteView()))};
  } catch (const Failure& error) {
    return {.key = {}, .value = concat("Error at ", offset, ", skipping. ", error.message())};
  }
}

RecordDecoder coordinator_decoder(CoordinatorLog log) {
  return [log](const records::RecordView& record, std::int64_t offset) -> DecodedRecord {
    if (!record.key) {
      throw runtime_exception("Failed to decode message at offset ", offset,
                              " using the specified decoder (message had a missing key)");
    }
    try {
      const auto read =
          decoded_or_throw(client::read_coordinator_record(log, *record.key, record.value, true));
      if (read.key_name.empty())
        return {.key = concat("Unknown record type ", read.type, " at offset ", offset, ", skipping."),
                .value = {}};
      return {.key = concat("{\"type\":\"", read.type, "\",\"data\":", read.key, "}"),
              .value = read.value ? concat("{\"version\":\"", read.version,
                                           "\",\"data\":", with_status_name(*read.value), "}")
                                  : "<DELETE>"};
    } catch (const Failure& error) {
      return {.key = concat("Error at offset ", offset, ", skipping. ", error.message()), .value = {}};
    }
  };
}

using TextDecoder = std::string (*)(ByteView);

template <class Number>
std::string decode_number(ByteView bytes) {
  if (bytes.size() < sizeof(Number)) throw Failure("java.nio.BufferUnderflowException", "null");
  return concat(load_be<Number>(bytes.data()));
}

TextDecoder text_decoder(const std::optional<std::string>& name) {
  constexpr std::string_view kPackage = "org.apache.kafka.tools.api.";
  constexpr std::pair<std::string_view, TextDecoder> kDecoders[] = {
      {"StringDecoder", [](ByteView bytes) { return std::string(as_text(bytes)); }},
      {"IntegerDecoder", decode_number<std::int32_t>},
      {"LongDecoder", decode_number<std::int64_t>}};
  if (!name) return kDecoders[0].second;
  for (const auto& [known, decoder] : kDecoders)
    if (*name == concat(kPackage, known)) return decoder;
  throw runtime_exception("Failed to load decoder class");
}

template <class Message>
std::string control_json(const records::RecordView& record) {
  const ByteView value = record.value.value_or(ByteView());
  const std::int16_t version = value.size() < 2 ? -1 : load_be<std::int16_t>(value.data());
  Reader reader(value);
  return decoded_or_throw(client::message_json<Message>(reader, version));
}

}  // namespace

RecordDecoder record_decoder(const Options& options) {
  if (options.has("offsets-decoder")) return coordinator_decoder(CoordinatorLog::kGroups);
  if (options.has("transaction-log-decoder")) return coordinator_decoder(CoordinatorLog::kTransactions);
  if (options.has("cluster-metadata-decoder")) return decode_metadata;
  if (options.has("remote-log-metadata-decoder"))
    throw illegal_argument("--remote-log-metadata-decoder is not supported");
  if (options.has("share-group-state-decoder")) return coordinator_decoder(CoordinatorLog::kShares);
  const TextDecoder decode_value = text_decoder(options.optional("value-decoder-class"));
  const TextDecoder decode_key = text_decoder(options.optional("key-decoder-class"));
  return [decode_key, decode_value](const records::RecordView& record, std::int64_t) {
    DecodedRecord decoded;
    if (record.key) decoded.key = decode_key(*record.key);
    if (record.value) decoded.value = decode_value(*record.value);
    return decoded;
  };
}

std::string control_record_text(const records::RecordView& record) {
  const ByteView key = record.key.value_or(ByteView());
  const std::int16_t type = key.size() < 4 ? -1 : load_be<std::int16_t>(key.data() + 2);
  try {
    switch (type) {
      case control_type::kAbort:
      case control_type::kCommit: {
        Reader reader(record.value.value_or(ByteView()));
        const std::int16_t version = reader.int16();
        const auto marker = decoded_or_throw(client::read_whole<protocol::EndTxnMarker>(reader, version));
        return concat(" endTxnMarker: ", type == control_type::kCommit ? "COMMIT" : "ABORT",
                      " coordinatorEpoch: ", marker.coordinator_epoch);
      }
      case control_type::kLeaderChange:
        return concat(" LeaderChange: ", control_json<protocol::LeaderChangeMessage>(record));
      case control_type::kSnapshotHeader:
        return concat(" SnapshotHeader ", control_json<protocol::SnapshotHeaderRecord>(record));
      case control_type::kSnapshotFooter:
        return concat(" SnapshotFooter ", control_json<protocol::SnapshotFooterRecord>(record));
      case control_type::kKraftVersion:
        return concat(" KRaftVersion ", control_json<protocol::KRaftVersionRecord>(record));
      case control_type::kKraftVoters:
        return concat(" KRaftVoters ", control_json<protocol::VotersRecord>(record));
      default:
        return concat(" controlType: UNKNOWN(", type, ")");
    }
  } catch (const Failure& error) {
    throw Failure("org.apache.kafka.common.InvalidRecordException", error.message());
  }
}

}  // namespace barnabas::tools
