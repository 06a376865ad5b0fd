// Reads a topic as a member of a share group (KIP-932).
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "client/consumer/share_member.h"
#include "tools/admin/client.h"
#include "tools/admin/topics.h"
#include "tools/clients/answer_queue.h"
#include "tools/clients/heartbeats.h"

namespace barnabas::tools {

using client::Acknowledgement;
using client::ReceivedRecord;

struct ShareSettings : client::ShareOptions {
  AdminSettings connection;
  bool creates_topic = true;  // allow.auto.create.topics
};

// The methods belong to one thread; another one joins the group and sends the heartbeats. The group chooses
// the partitions. Has a session with each broker that leads some of them.
class ShareConsumer {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Verdict = client::ShareSession::Verdict;
  using See = client::ShareSession::See;

  explicit ShareConsumer(ShareSettings settings);

  // Passes on records that have arrived, or that arrive until
  // `deadline`, and returns their number. Acknowledges them with the next call. Throws Failure.
  std::size_t poll(Time deadline, See see);
  // Forgets the answers for the records of the last poll(), which will be delivered again.
  void forget_acknowledgements();
  // Acknowledges records, releases the others and leaves the group. Waits for answers, but not long.
  void close();

 private:
  using Session = client::ShareSession;
  using Partitions = Session::Partitions;
  struct Answer {
    std::int32_t node = -1;
    Result<protocol::ShareFetchResponse, client::Error> response;
  };

  void heartbeat();
  void take_assignments();
  bool knows_leaders() const;
  void find_leaders();
  void fetch();
  std::size_t take(const Answer& answer, See see);
  // Looks for new leaders after errors that pass; throws the others.
  void take_error(std::int16_t code, const std::optional<std::string>& message);

  const ShareSettings settings_;

  // Used by the thread of heartbeats_, and by close() after it has ended.
  client::ShareMember member_;
  AdminClient group_admin_;
  Time next_heartbeat_{};

  AnswerQueue<client::ShareMember::Assignment> assignments_;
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
