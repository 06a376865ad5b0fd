// The records of one virtual cluster in the switch topic of one real cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/admin/topics.h"
#include "client/cluster.h"
#include "client/leaders.h"
#include "proxy/switch/switch_record.h"

namespace barnabas::proxy {

// Calls block. For one thread at a time.
class SwitchLog {
 public:
  using Outcome = Result<void, client::Error>;

  // `cluster` outlives the log. A record whose family has none of `other_targets` is of another deployment.
  SwitchLog(client::Sender& cluster, std::string key, std::vector<Address> other_targets)
      : cluster_(cluster), key_(std::move(key)), other_targets_(std::move(other_targets)) {}

  // After success, last() has all changes that were complete before the call.
  Outcome read();
  const std::optional<SwitchRecord>& last() const { return last_; }
  std::int64_t next_revision() const { return newest_ ? newest_->revision + 1 : 1; }
  const Uuid& topic_id() const { return leader_.topic_id; }
  bool has_topic() const { return !identity_.empty(); }
  bool was_reached() const { return brokers_ > 0; }

  // Both follow a read(), and create the topic. write() fails if another writer has replaced last() first.
  // After other errors, the record may still take effect.
  Outcome write(SwitchRecord record);
  // Writes a record without a meaning.
  Outcome try_writing();

 private:
  Result<std::int64_t, client::Error> find_end(const client::Partition& partition);
  Outcome fetch();
  Outcome create();
  Outcome append(std::string_view key, std::string_view value);

  client::Sender& cluster_;
  const std::string key_;
  const std::vector<Address> other_targets_;
  std::string identity_;  // empty: there is no topic
  std::size_t brokers_ = 0;
  client::Leader leader_;
  std::int32_t silent_replica_ = -1;
  std::int64_t next_ = 0;
  std::optional<SwitchRecord> last_;
  std::optional<SwitchRecord> newest_;  // of any deployment, so that all readers agree on the winners
};

}  // namespace barnabas::proxy
