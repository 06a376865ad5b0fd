// The records of one virtual cluster in the switch topic of one real cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/admin/topics.h"
#include "client/cluster.h"
#include "client/leaders.h"
#include "proxy/switch/switch_record.h"
#include "proxy/switch/witness_reports.h"

namespace barnabas::proxy {

// Calls block. For one thread at a time.
class SwitchLog {
 public:
  using Outcome = Result<void, client::Error>;

  // Another target of the virtual cluster.
  struct Relative {
    std::vector<Address> servers;
    std::string identity;  // empty if unknown
    bool is_exact = true;  // otherwise the id of its cluster may suffice
    bool operator==(const Relative&) const = default;
  };
  // What a read() has found, and the brokers that would know of a change.
  struct Mark {
    client::Brokers brokers;
    std::optional<std::int64_t> end;  // none: there is no topic
  };

  // `cluster` outlives the log.
  SwitchLog(client::Sender& cluster, std::string key) : cluster_(cluster), key_(std::move(key)) {}

  // A record that names none of them is of another deployment.
  void set_relatives(const std::vector<Relative>& relatives);
  bool has_foreign_records() const { return has_foreign_records_; }

  // After success, last() has all changes that were complete before the call.
  Outcome read();
  const std::optional<SwitchRecord>& last() const { return last_; }
  std::int64_t next_revision() const { return newest_ ? newest_->revision + 1 : 1; }
  const Uuid& topic_id() const { return leader_.topic_id; }
  // The id of the cluster, a space, and the id of the topic if it exists.
  const std::string& identity() const { return identity_; }
  bool has_topic() const { return !identity_.empty() && identity_.back() != ' '; }
  bool was_reached() const { return brokers_ > 0; }
  Mark mark() const { return {witnesses_, has_topic() ? std::optional(next_) : std::nullopt}; }
  // Any thread may call, and it does not block. Calls back for each broker that knows of no change.
  void confirm(const Mark& mark, const std::function<void()>& confirmed) const;

  // Both follow a read(), and create the topic. write() fails if another writer has replaced last() first.
  // After other errors, the record may still take effect.
  Outcome write(SwitchRecord record);
  // Writes a record without a meaning.
  Outcome try_writing();

 private:
  // Calls back with each broker's end of the log. That is -1 without a topic, and 0 if the mark has none.
  void ask_witnesses(const Mark& mark, const std::function<void(std::int32_t, std::int64_t)>& take) const;
  std::int64_t known_end() const { return has_topic() ? next_ : -1; }
  void choose_source();
  Outcome read_from_source();
  Result<std::int64_t, client::Error> find_end(const client::Partition& partition);
  void rewind(std::int64_t start);
  bool claim(SwitchRecord& record) const;
  Outcome fetch();
  Outcome create();
  Outcome append(std::string_view key, std::string_view value);

  client::Sender& cluster_;
  const std::string key_;
  std::vector<Relative> relatives_;
  bool has_foreign_records_ = false;
  std::string identity_;
  client::Brokers witnesses_;
  const std::shared_ptr<WitnessReports> reports_ = std::make_shared<WitnessReports>();
  std::optional<std::int32_t> source_;  // of the metadata; none: any broker
  std::size_t brokers_ = 0;
  client::Leader leader_;
  std::int32_t silent_replica_ = -1;
  std::int64_t start_ = 0, next_ = 0;
  std::optional<SwitchRecord> last_;
  std::optional<SwitchRecord> newest_;  // of any deployment, so that all readers agree on the winners
};

}  // namespace barnabas::proxy
