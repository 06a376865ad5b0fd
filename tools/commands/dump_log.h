// The parts of kafka-dump-log.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/function_ref.h"
#include "records/record.h"
#include "storage/files/file_system.h"
#include "tools/framework/options.h"

namespace barnabas::tools {

// A file of a log directory that the tool reads.
class DumpedFile {
 public:
  // Throws Failure if the file cannot be opened.
  explicit DumpedFile(std::string path);

  const std::string& path() const { return path_; }
  std::string name() const;           // without its directory
  std::string absolute_path() const;  // as Java writes it
  // The offset in the name. Throws Failure if the name does not begin with one.
  std::int64_t base_offset() const;
  // The file of the same segment with another extension.
  std::string sibling(std::string_view extension) const;
  std::int64_t size() const { return size_; }
  storage::File& file() const { return *file_; }
  Buffer read_all() const;

 private:
  std::string path_;
  std::shared_ptr<storage::File> file_;
  std::int64_t size_ = 0;
};

// The offset with which the name of a file begins. Throws Failure.
std::int64_t offset_in_name(std::string_view name);

// What does not fit together, printed after all files. The first number is that of the index or the earlier
// one.
struct DumpFindings {
  using Pairs = std::vector<std::pair<std::int64_t, std::int64_t>>;
  std::map<std::string, Pairs> index_mismatches;
  std::map<std::string, Pairs> timestamp_mismatches;
  std::map<std::string, Pairs> unordered_timestamps;
  std::map<std::string, Pairs> missing_offsets;
  std::map<std::string, Pairs> gaps;

  void print() const;
};

// Key and value of a record as text.
struct DecodedRecord {
  std::optional<std::string> key;
  std::optional<std::string> value;
};
using RecordDecoder = std::function<DecodedRecord(const records::RecordView&, std::int64_t offset)>;

// Chosen by the options. Throws Failure for an unknown class.
RecordDecoder record_decoder(const Options& options);
// The content of a control record, with a space before it. Throws Failure if it is damaged.
std::string control_record_text(const records::RecordView& record);

// What to print of a .log file.
struct LogOptions {
  bool deep = false;  // also the records
  bool prints_data = false;
  bool skips_metadata = false;
  std::int32_t most_bytes = INT32_MAX;
  RecordDecoder decode;
};
// Prints key and value if the options want them.
void print_content(const records::RecordView& record, std::int64_t offset, const LogOptions& options);
// Prints a message of the formats before Kafka 0.11, and calls `see` with the offsets of its records. Returns
// its size; 0 if it does not end before `end`.
std::int64_t dump_message(const DumpedFile& file, std::int64_t position, std::int64_t end,
                          const LogOptions& options, FunctionRef<void(std::int64_t)> see);

inline std::int64_t size_or_none(const std::optional<ByteView>& bytes) {
  return bytes ? static_cast<std::int64_t>(bytes->size()) : -1;
}

void dump_offset_index(const DumpedFile& file, const Options& options, DumpFindings& findings);
void dump_time_index(const DumpedFile& file, const Options& options, DumpFindings& findings);
void dump_transaction_index(const DumpedFile& file);
void dump_producer_snapshot(const DumpedFile& file);

}  // namespace barnabas::tools
