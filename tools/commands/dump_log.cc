// kafka-dump-log
#include "tools/commands/dump_log.h"

#include <algorithm>
#include <filesystem>

#include "storage/files/posix_file_system.h"
#include "storage/log/batch_scanner.h"
#include "tools/commands/commands.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using storage::ScanOutcome;

constexpr std::string_view kBootstrapSnapshot = "bootstrap.checkpoint";
constexpr std::size_t kWindowBytes = std::size_t{1} << 20;

Syntax dump_log_syntax() {
  return {"Prints the content of files in a log directory.",
          {{"files", "file,...", "The files: .log, .index, .timeindex, .txnindex, .snapshot or .checkpoint."},
           {"deep-iteration", {}, "Print also the records of the batches."},
           {"print-data-log", {}, "Print also the keys and values of the records."},
           {"skip-record-metadata", {}, "Print of the records only the keys and values."},
           {"max-bytes", "bytes", "Read only the beginning of a .log file."},
           {"index-sanity-check", {}, "Only check indexes as a broker does when it starts."},
           {"verify-index-only", {}, "Only compare indexes with the log."},
           {"max-message-size", "bytes", "The largest batch that an index refers to. Default: 5242880."},
           {"cluster-metadata-decoder", {}, "The records are those of __cluster_metadata."},
           {"offsets-decoder", {}, "The records are those of __consumer_offsets."},
           {"transaction-log-decoder", {}, "The records are those of __transaction_state."},
           {"share-group-state-decoder", {}, "The records are those of __share_group_state."},
           {"key-decoder-class", "class", "For keys: StringDecoder, IntegerDecoder or LongDecoder.", true},
           {"value-decoder-class", "class", "The same for values.", true},
           {"remote-log-metadata-decoder", {}, {}}}};
}

LogOptions log_options(const Options& options) {
  LogOptions log;
  log.prints_data =
      options.has_any({"print-data-log", "offsets-decoder", "transaction-log-decoder",
                       "cluster-metadata-decoder", "remote-log-metadata-decoder", "value-decoder-class",
                       "key-decoder-class", "share-group-state-decoder"});
  log.deep = log.prints_data || options.has("deep-iteration");
  log.skips_metadata = options.has("skip-record-metadata");
  log.decode = record_decoder(options);
  log.most_bytes = options.number<std::int32_t>("max-bytes").value_or(log.most_bytes);
  return log;
}

std::string_view type_text(records::TimestampType type) {
  return type == records::TimestampType::kCreateTime ? "CreateTime" : "LogAppendTime";
}

void print_batch(const records::BatchView& batch, std::int64_t position) {
  const std::string horizon = batch.has_delete_horizon()
                                  ? concat("OptionalLong[", batch.base_timestamp(), "]")
                                  : "OptionalLong.empty";
  print_line("baseOffset: ", batch.base_offset(), " lastOffset: ", batch.last_offset(),
             " count: ", batch.count(), " baseSequence: ", batch.base_sequence(),
             " lastSequence: ", batch.last_sequence(), " producerId: ", batch.producer_id(),
             " producerEpoch: ", batch.producer_epoch(), " partitionLeaderEpoch: ", batch.leader_epoch(),
             " isTransactional: ", batch.is_transactional(), " isControl: ", batch.is_control(),
             " deleteHorizonMs: ", horizon, " position: ", position, " ", type_text(batch.timestamp_type()),
             ": ", batch.max_timestamp(), " size: ", batch.size_in_bytes(), " magic: ", batch.magic(),
             " compresscodec: ", batch.codec_is_known() ? records::codec_name(batch.codec()) : "unknown",
             " crc: ", batch.crc(), " isvalid: ", batch.crc_is_valid());
}

// The sequence of a record. Wraps from 2^31 - 1 to 0.
std::int32_t sequence_of(const records::BatchView& batch, const records::RecordView& record) {
  if (batch.base_sequence() < 0) return batch.base_sequence();
  return static_cast<std::int32_t>(
      (static_cast<std::uint32_t>(batch.base_sequence()) + static_cast<std::uint32_t>(record.offset_delta)) &
      0x7fffffff);
}

std::string record_metadata(const records::BatchView& batch, const records::BatchRecords& records,
                            const records::RecordView& record) {
  std::vector<std::string_view> names;
  record.headers.for_each([&names](const records::HeaderView& header) { names.push_back(header.key); });
  return concat("| offset: ", records.offset(), " ", type_text(batch.timestamp_type()), ": ",
                records.timestamp(), " keySize: ", size_or_none(record.key),
                " valueSize: ", size_or_none(record.value), " sequence: ", sequence_of(batch, record),
                " headerKeys: [", joined(names), "]", batch.is_control() ? control_record_text(record) : "");
}

void print_record(const records::BatchView& batch, const records::BatchRecords& records,
                  const records::RecordView& record, const LogOptions& options) {
  if (!options.skips_metadata) print(record_metadata(batch, records, record));
  if (!batch.is_control()) print_content(record, records.offset(), options);
  print("\n");
}

class LogDump {
 public:
  LogDump(const DumpedFile& file, const LogOptions& options, DumpFindings& findings)
      : file_(file), options_(options), findings_(findings) {}

  void run() {
    const std::int64_t end = std::min<std::int64_t>(file_.size(), options_.most_bytes);
    std::int64_t position = 0;
    const auto see = [this](std::int64_t offset) { note_offset(offset); };
    while (print_batches(position, end)) {
      const std::int64_t size = dump_message(file_, position, end, options_, see);
      if (size == 0) break;
      position += size;
    }
    if (position < end && options_.most_bytes == INT32_MAX)
      print_line("Found ", end - position, " invalid bytes at the end of ", file_.name());
  }

 private:
  // Stops behind the last batch. True if a message of an older format follows.
  bool print_batches(std::int64_t& position, std::int64_t end) {
    storage::BatchScanner batches(file_.file(), position, end, storage::BatchScanner::Depth::kWhole,
                                  kWindowBytes);
    for (;;) {
      const auto outcome = batches.next();
      if (!outcome) throw Failure("java.io.IOException", outcome.error().to_string());
      position = batches.position();
      if (*outcome != ScanOutcome::kBatch) return *outcome == ScanOutcome::kLegacy;
      print_batch(batches.batch(), position);
      if (options_.deep) print_records(batches.batch());
    }
  }

  void note_offset(std::int64_t offset) {
    if (offset != last_offset_ + 1) findings_.gaps[file_.absolute_path()].emplace_back(last_offset_, offset);
    last_offset_ = offset;
  }

  void print_records(const records::BatchView& batch) {
    records::BatchRecords records(batch);
    while (const records::RecordView* record = records.next()) {
      note_offset(records.offset());
      print_record(batch, records, *record, options_);
    }
    if (records.fault() != records::RecordFault::kNone) {
      throw Failure("org.apache.kafka.common.InvalidRecordException",
                    concat("The batch at offset ", batch.base_offset(),
                           " is damaged: ", records::record_fault_name(records.fault())));
    }
  }

  const DumpedFile& file_;
  const LogOptions& options_;
  DumpFindings& findings_;
  std::int64_t last_offset_ = -1;
};

// "00000000000000000123-0000000004.checkpoint"
void print_snapshot_name(std::string_view name) {
  const auto dash = name.find('-');
  const auto end = parse_number<std::int64_t>(name.substr(0, dash));
  const auto epoch = dash == std::string_view::npos
                         ? std::nullopt
                         : parse_number<std::int32_t>(name.substr(dash + 1, name.find('.') - dash - 1));
  if (!end || !epoch) throw Failure("java.util.NoSuchElementException", "No value present");
  print_line("Snapshot end offset: ", *end, ", epoch: ", *epoch);
}

void dump_log_file(const std::string& path, std::string_view extension, const Options& options,
                   DumpFindings& findings) {
  const LogOptions log = log_options(options);
  const std::string name = std::filesystem::path(path).filename().string();
  if (extension == ".log")
    print_line("Log starting offset: ", offset_in_name(name));
  else if (name == kBootstrapSnapshot)
    print_line("KRaft bootstrap snapshot");
  else
    print_snapshot_name(name);
  const DumpedFile file(path);
  LogDump(file, log, findings).run();
}

void dump_file(const std::string& path, const Options& options, DumpFindings& findings) {
  print_line("Dumping ", path);
  const auto dot = path.rfind('.');
  const std::string extension = dot == std::string::npos ? "" : path.substr(dot);
  if (extension == ".log" || extension == ".checkpoint")
    dump_log_file(path, extension, options, findings);
  else if (extension == ".index")
    dump_offset_index(DumpedFile(path), options, findings);
  else if (extension == ".timeindex")
    dump_time_index(DumpedFile(path), options, findings);
  else if (extension == ".txnindex")
    dump_transaction_index(DumpedFile(path));
  else if (extension == ".snapshot")
    dump_producer_snapshot(DumpedFile(path));
  else
    print_error_line("Ignoring unknown file ", path);
}

}  // namespace

void print_content(const records::RecordView& record, std::int64_t offset, const LogOptions& options) {
  if (!options.prints_data) return;
  const DecodedRecord decoded = options.decode(record, offset);
  std::string_view separator = options.skips_metadata ? "| " : " ";
  if (decoded.key) print(concat(std::exchange(separator, " "), "key: ", *decoded.key));
  if (decoded.value) print(concat(separator, "payload: ", *decoded.value));
}

std::int64_t offset_in_name(std::string_view name) {
  const std::string_view digits = name.substr(0, name.find('.'));
  if (const auto offset = parse_number<std::int64_t>(digits)) return *offset;
  throw Failure("java.lang.NumberFormatException", concat("For input string: \"", digits, "\""));
}

DumpedFile::DumpedFile(std::string path) : path_(std::move(path)) {
  auto file = storage::posix_file_system()->open(path_, storage::OpenMode::kRead);
  if (!file) {
    if (file.error().is_not_found()) throw Failure("java.nio.file.NoSuchFileException", path_);
    throw Failure("java.io.IOException", file.error().to_string());
  }
  file_ = std::move(*file);
  const auto size = file_->size();
  if (!size) throw Failure("java.io.IOException", size.error().to_string());
  size_ = *size;
}

std::string DumpedFile::name() const {
  return std::filesystem::path(path_).filename().string();
}

std::string DumpedFile::absolute_path() const {
  return std::filesystem::absolute(path_).string();
}

std::int64_t DumpedFile::base_offset() const {
  return offset_in_name(name());
}

std::string DumpedFile::sibling(std::string_view extension) const {
  const std::string stem = name().substr(0, name().find('.'));
  return (std::filesystem::path(path_).parent_path() / concat(stem, extension)).string();
}

Buffer DumpedFile::read_all() const {
  Buffer bytes(static_cast<std::size_t>(size_));
  const auto read = file_->read_at(0, bytes);
  if (!read) throw Failure("java.io.IOException", read.error().to_string());
  bytes.resize(*read);
  return bytes;
}

void DumpFindings::print() const {
  const auto report = [](const std::map<std::string, Pairs>& findings, std::string_view title,
                         std::string_view first, std::string_view second) {
    for (const auto& [file, pairs] : findings) {
      print_error_line(title, file);
      for (const auto& [left, right] : pairs) print_error_line(first, left, second, right);
    }
  };
  report(index_mismatches, "Mismatches in :", "  Index offset: ", ", log offset: ");
  report(timestamp_mismatches, "Found timestamp mismatch in :", "  Index timestamp: ", ", log timestamp: ");
  report(unordered_timestamps,
         "Found out of order timestamp in :", "  Index timestamp: ", ", Previously indexed timestamp: ");
  for (const auto& [file, pairs] : missing_offsets) {
    print_error_line("The following indexed offsets are not found in the log.");
    for (const auto& [left, right] : pairs)
      print_error_line("Indexed offset: ", left, ", found log offset: ", right);
  }
  report(gaps, "Non-consecutive offsets in ", "  ", " is followed by ");
}

int run_dump_log(Arguments arguments) {
  try {
    const Options options(dump_log_syntax(), arguments);
    options.require({"files"});
    DumpFindings findings;
    std::string files = options.value("files");
    while (files.size() > 1 && files.ends_with(',')) files.pop_back();
    for (std::size_t begin = 0; begin <= files.size();) {
      const std::size_t end = std::min(files.find(',', begin), files.size());
      dump_file(files.substr(begin, end - begin), options, findings);
      begin = end + 1;
    }
    findings.print();
    return 0;
  } catch (const Failure& failure) {
    return report_uncaught(failure);
  }
}

}  // namespace barnabas::tools
