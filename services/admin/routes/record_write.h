// The steps that an import, a copy and the write of one record share. Include only in .cc files.
#pragma once

#include <functional>
#include <set>

#include "services/admin/cluster/write_id.h"
#include "services/admin/routes/topic_limits.h"

namespace barnabas::services {

inline constexpr QueryParameter kWriteId{
    "write_id", "string",
    "From the dry run of these records, or from a failure. A repetition with it stores no record twice."};
inline constexpr QueryParameter kSkipRefused{
    "skip_refused", "boolean",
    "Whether records that the topic refuses are left out, and listed in 'refused'."};

struct Destination {
  std::string topic;
  bool allows_protected = false, allows_expired = false, is_dry_run = false;
  std::optional<client::KeyHash> key_hash = {};  // none: that of the topic, when a key needs it
  client::KeyHash key_hash_if_empty = client::KeyHash::kMurmur2;
};

// Add the records, call check(), and then write(). Reads the three parameters above. Errors fail the job. For
// one request, on the job's thread; the methods may block.
class RecordWrite {
 public:
  // `place_of` names the record with an index, such as "Line 8". It may return nothing.
  RecordWrite(Job& job, Destination destination, std::function<std::string(std::size_t)> place_of);

  Destination to;
  std::set<std::string> warnings;  // the same texts for all parts of a transfer

  // 0 after a failure.
  std::int32_t partitions() const { return static_cast<std::int32_t>(topic_.partitions.size()); }
  // How many records the request's write_id is for.
  std::optional<std::int32_t> promised_count() const {
    return id_ ? std::optional(id_->count) : std::nullopt;
  }

  // Without a partition, the key chooses one. Without a timestamp, the record gets the current time.
  void add(std::size_t index, NewRecord record);
  // Instead of add(), for what cannot become a record. `reason` is a sentence.
  void refuse(std::size_t index, std::string reason);
  // Those that the topic takes, and their indexes. Their bytes may change between check() and write().
  std::vector<NewRecord>& records() { return records_; }
  const std::vector<std::size_t>& indexes() const { return indexes_; }

  void check();
  // Returns `fields` with those that all writes have. After a failure in the midst of the records, the job's
  // answer is the error together with these fields.
  Json write(Json fields);
  const ProducedRecord& last_written() const { return last_; }

 private:
  void require_no_refusal();
  std::uint64_t digest() const;
  void choose_id(std::uint64_t digest);
  void choose_partitions();
  std::string refusal_text(std::size_t index) const;
  Json with_common_fields(Json fields, std::int64_t count) const;

  Job& job_;
  const std::function<std::string(std::size_t)> place_of_;
  const Topic topic_;
  const TopicLimits limits_;
  const bool skips_refused_;
  std::optional<cluster::WriteId> id_;
  std::vector<NewRecord> records_;
  std::vector<std::size_t> indexes_;
  std::map<std::size_t, std::string> refused_;  // the reasons, by index
  ProducedRecord last_;
  bool is_repeatable_ = false;  // brokers will recognize a batch that they have
};

}  // namespace barnabas::services
