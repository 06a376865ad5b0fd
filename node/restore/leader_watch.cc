#include "node/restore/leader_watch.h"

#include <thread>

#include "broker/replication/replica_repairs.h"
#include "broker/tiering/leader_questions.h"
#include "client/admin/cluster.h"
#include "client/admin/offsets.h"
#include "client/admin/replicas.h"
#include "common/clock.h"

namespace barnabas::node {
namespace {

class LeaderWatch {
 public:
  LeaderWatch(RestoreClient& client, RestorePlan& plan, const PrintLine& print,
              FunctionRef<void(PlannedTopic&)> finish)
      : client_(client), plan_(plan), print_(print), finish_(finish) {}

  void await_leaders() {
    constexpr std::int64_t kProgressMs = 2000;
    std::pair<std::size_t, std::int64_t> last;
    std::int64_t changed_ms = clock_.monotonic_ms(), printed_ms = changed_ms;
    for (std::set<TopicPartition> left = look(); !left.empty(); left = look()) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      if (clock_.monotonic_ms() - printed_ms < kProgressMs) continue;
      printed_ms = clock_.monotonic_ms();
      const std::pair now(left.size(), loaded_bytes(left));
      if (std::exchange(last, now) != now) {
        changed_ms = printed_ms;
        print_(concat("Waiting for ", now.first, now.first == 1 ? " partition" : " partitions",
                      ", whose replicas have ", now.second >> 20, " MiB so far."));
      }
      if (std::chrono::milliseconds(printed_ms - changed_ms) < kRestoreStepTime) continue;
      for (const TopicPartition& name : left)
        plan_.problems.push_back(concat("The leader of ", name,
                                        " does not serve the records. Read its log, check that it uses the "
                                        "same store, and repeat this."));
      return;
    }
  }

 private:
  using Stage = PlannedTopic::Stage;

  static bool is_awaited(const PlannedTopic& topic) {
    return topic.stage == Stage::kLoading || topic.stage == Stage::kEnded;
  }

  std::int64_t loaded_bytes(const std::set<TopicPartition>& partitions) {
    std::int64_t bytes = 0;
    for (const client::Node& node : client_.call(client::find_brokers()).nodes) {
      const auto found = client::Requester(client_.sender(), broker::kQuestionTime)
                             .call(client::describe_log_dirs(node.id, partitions));
      if (!found) continue;
      for (const client::LogDir& directory : *found)
        for (const auto& topic : directory.topics)
          for (const auto& partition : topic.partitions) bytes += partition.partition_size;
    }
    return bytes;
  }

  // Finishes the topics that are served, and returns the partitions that are not.
  std::set<TopicPartition> look() {
    std::vector<std::string> names;
    for (const PlannedTopic& topic : plan_.topics)
      if (is_awaited(topic)) names.push_back(topic.wanted.name);
    if (names.empty()) return {};
    client::Leaders leaders;
    for (const client::Topic& topic : client_.call(client::find_topics(names)))
      for (const client::Partition& one : topic.partitions)
        if (one.leader >= 0) leaders[{topic.name, one.index}] = one.leader;
    const auto ends = client::Requester(client_.sender(), broker::kQuestionTime)
                          .call(client::list_offsets(leaders, client::kLatest))
                          .value_or(client::FoundOffsets());
    std::set<TopicPartition> left;
    for (PlannedTopic& topic : plan_.topics) {
      if (!is_awaited(topic)) continue;
      const std::size_t before = left.size();
      for (std::int32_t number = 0; PlannedLog & log : topic.logs) {
        const TopicPartition name{topic.wanted.name, number++};
        const std::int64_t end = ends.contains(name) ? ends.at(name).value_or(-1) : -1;
        if (end >= log.end) continue;
        if (end < 0 || topic.stage == Stage::kLoading)
          left.insert(name);
        else
          plan_.problems.push_back(concat(name, " is already served without the offsets ", end, " to ",
                                          std::exchange(log.end, end) - 1));
      }
      if (left.size() == before) plan_.try_for(topic, [&] { finish_(topic); });
    }
    return left;
  }

  RestoreClient& client_;
  RestorePlan& plan_;
  const PrintLine& print_;
  const FunctionRef<void(PlannedTopic&)> finish_;
  SystemClock clock_;
};

}  // namespace

void await_leaders(RestoreClient& client, RestorePlan& plan, const PrintLine& print,
                   FunctionRef<void(PlannedTopic&)> finish) {
  LeaderWatch(client, plan, print, finish).await_leaders();
}

bool note_losses(RestoreClient& client, RestorePlan& plan) {
  std::set<std::string> served, losses;
  for (const PlannedTopic& topic : plan.topics)
    if (topic.stage == PlannedTopic::Stage::kServed) served.insert(topic.wanted.name);
  if (served.empty()) return true;
  for (const client::Node& node : client.call(client::find_brokers()).nodes) {
    const auto observed =
        client.call(client::describe_cluster({.with_observations = true}, client::node(node.id)));
    if (observed.software_version.empty()) return false;
    for (const auto& one : observed.damages)
      if (served.contains(one.topic) &&
          one.state == static_cast<std::int8_t>(broker::ReplicaDamage::State::kLost))
        losses.insert(concat(one.topic, '-', one.partition, " lacks records between the offsets ",
                             one.first_offset, " and ", one.last_offset,
                             ", which are damaged or missing in the backup. All others "
                             "are restored. barnabas storage verify names the objects."));
  }
  plan.problems.insert(plan.problems.end(), losses.begin(), losses.end());
  return true;
}

}  // namespace barnabas::node
