// Reads a topic as a member of a share group (KIP-932).
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "client/consumer/fetched_records.h"
#include "client/error.h"
#include "common/function_ref.h"
#include "common/uuid.h"
#include "protocol/messages/share_fetch_request.h"
#include "protocol/messages/share_fetch_response.h"
#include "tools/admin/client.h"
#include "tools/admin/topics.h"
#include "tools/clients/acquired_records.h"
#include "tools/clients/answer_queue.h"
#include "tools/clients/heartbeats.h"

namespace barnabas::tools {

using client::ReceivedRecord;

// Names in comments are those of Kafka's consumer, with its defaults.
struct ShareSettings {
  AdminSettings connection;
  std::string group;  // group.id
  std::string topic;
  std::chrono::milliseconds fetch_wait{500};  // fetch.max.wait.ms
  std::int32_t least_fetch_bytes = 1;         // fetch.min.bytes
  bool creates_topic = true;                  // allow.auto.create.topics
  std::int32_t fetch_bytes = 52'428'800;      // fetch.max.bytes
  std::int32_t most_records = 500;            // max.poll.records
};

// The methods belong to one thread; another one joins the group and sends the heartbeats. The group chooses
// the partitions. Has a session with each broker that leads some of them.
class ShareConsumer {
 public:
  using Time = std::chrono::steady_clock::time_point;
  struct Verdict {
    Acknowledgement type = Acknowledgement::kAccept;
    bool goes_on = true;  // false: passes on no further record; only close() may follow
  };
  using See = FunctionRef<Verdict(const ReceivedRecord&)>;

  explicit ShareConsumer(ShareSettings settings);

  // Passes on records that have arrived, or that arrive until
  // `deadline`, and returns their number. Acknowledges them with the next call. Throws Failure.
  std::size_t poll(Time deadline, See see);
  // Forgets the answers for the records of the last poll(), which will be delivered again.
  void forget_acknowledgements();
  // Acknowledges records, releases the others and leaves the group. Waits for answers, but not long.
  void close();

 private:
  using Partitions = std::set<std::int32_t>;
  struct Session {
    std::int32_t epoch = 0;  // 0: begins with the next request
    Partitions partitions = {};
    std::map<std::int32_t, AcknowledgedRanges> acknowledged = {};  // by partition, to be sent
  };
  struct Answer {
    std::int32_t node = -1;
    Result<protocol::ShareFetchResponse, client::Error> response;
  };

  struct Assignment {
    Uuid topic;
    Partitions partitions;
    bool ends_sessions = false;  // the group has removed the member
  };

  void heartbeat();
  void take_assignments();
  bool knows_leaders() const;
  void find_leaders();
  void fetch();
  void fetch_from(std::int32_t node, Session& session, const Partitions& wanted);
  std::size_t take(const Answer& answer, See see);
  std::size_t read(std::int32_t partition, const protocol::ShareFetchResponse::PartitionData& data,
                   Session& session, See see);
  // Looks for new leaders after errors that pass; throws the others.
  void take_error(std::int16_t code, const std::optional<std::string>& message);

  const ShareSettings settings_;
  const std::string member_;

  // Used by the thread of heartbeats_, and by close() after it has ended.
  AdminClient group_admin_;
  Coordinator coordinator_;
  std::int32_t epoch_ = 0;  // of the member; 0: not in the group
  Time next_heartbeat_{};

  AnswerQueue<Assignment> assignments_;
  AdminClient admin_;  // for metadata
  Uuid assigned_topic_;
  Partitions assigned_;
  std::optional<Topic> topic_;                // nullopt: unknown, or to be asked for again
  Time next_search_{};                        // for leaders
  std::map<std::int32_t, Session> sessions_;  // by node
  std::set<std::int32_t> busy_;               // nodes with a fetch under way
  bool goes_on_ = true;
  AnswerQueue<Answer> answers_;

  // As in Consumer: has connections of its own, and ends before the members that its callbacks use.
  AdminClient fetching_;
  std::optional<Heartbeats> heartbeats_;
};

}  // namespace barnabas::tools
