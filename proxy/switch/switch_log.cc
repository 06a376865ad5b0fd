#include "proxy/switch/switch_log.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "client/admin/configs.h"
#include "client/admin/requester.h"
#include "client/consumer/requests.h"
#include "client/producer/append.h"
#include "common/clock.h"
#include "common/strings/text.h"
#include "proxy/state_file.h"
#include "proxy/switch/targets.h"
#include "records/batch_builder.h"

namespace barnabas::proxy {
namespace {

using protocol::ErrorCode;

constexpr std::chrono::seconds kSwitchLogTime(10);

TopicPartition switch_partition() {
  return {std::string(kSwitchTopic), 0};
}

// A new topic or leader needs a moment.
SwitchLog::Outcome repeat_for_switch_log(FunctionRef<SwitchLog::Outcome()> step) {
  const auto deadline = std::chrono::steady_clock::now() + kSwitchLogTime;
  for (;;) {
    SwitchLog::Outcome done = step();
    if (done || !done.error().may_pass() || std::chrono::steady_clock::now() > deadline) return done;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

}  // namespace

SwitchLog::Outcome SwitchLog::read() {
  const auto found = client::Requester(cluster_, WriteGate::kLease)
                         .call(client::find_brokers_and_topics({std::string(kSwitchTopic)}));
  if (!found) return unexpected(found.error());
  if (found->topics.empty()) return client::refusal(ErrorCode::kLeaderNotAvailable);
  brokers_ = found->cluster.nodes.size();
  const client::Topic& topic = found->topics.front();
  const bool exists = topic.error != ErrorCode::kUnknownTopicOrPartition;
  if (exists && topic.error != ErrorCode::kNone) return client::refusal(topic.error);
  if (exists && topic.partitions.empty()) return client::refusal(ErrorCode::kLeaderNotAvailable);
  const std::string identity = exists ? concat(found->cluster.cluster_id, " ", topic.id) : "";
  if (std::exchange(identity_, identity) != identity) {
    next_ = 0;
    last_ = newest_ = std::nullopt;
  }
  if (!exists) return {};
  const client::Partition& partition = topic.partitions.front();
  leader_ = {partition.leader, partition.leader_epoch, topic.id};
  const auto end = find_end(partition);
  if (!end) return unexpected(end.error());
  if (*end < next_) {  // the log has lost records
    next_ = 0;
    last_ = newest_ = std::nullopt;
  }
  while (next_ < *end)
    if (Outcome fetched = fetch(); !fetched) return fetched;
  return {};
}

// Each replica that is in sync has all complete changes, so a lease does not wait for the next leader.
Result<std::int64_t, client::Error> SwitchLog::find_end(const client::Partition& partition) {
  client::Brokers replicas = partition.isr;
  std::ranges::sort(replicas, {}, [&](std::int32_t id) {
    return std::pair(id == silent_replica_, id != partition.leader);
  });
  Result<std::int64_t, client::Error> end = client::refusal(ErrorCode::kLeaderNotAvailable);
  for (const std::int32_t replica : replicas) {
    const auto ends = client::Requester(cluster_, WriteGate::kLease)
                          .call(client::list_log_ends({{switch_partition(), replica}}));
    end = ends ? ends->at(switch_partition()) : unexpected(ends.error());
    if (end) break;
    silent_replica_ = replica;
  }
  return end;
}

SwitchLog::Outcome SwitchLog::fetch() {
  const client::Requester requester(cluster_, kSwitchLogTime);
  const auto ask = [&](auto done) {
    client::fetch_records(requester.admin(), {{switch_partition(), leader_, {next_}}},
                          {.wait = std::chrono::milliseconds(500), .least_bytes = 1}, std::move(done));
  };
  const auto answers = requester.begin<client::Answers<client::FetchedPartition>>(ask).get();
  if (!answers) return unexpected(answers.error());
  const auto& fetched = answers->front();
  if (!fetched) return unexpected(fetched.error());
  client::Position position{next_};
  const auto take = [this](const client::ReceivedRecord& one) {
    if (!one.record->key || as_text(*one.record->key) != key_) return true;
    const auto record = parse_switch_record(as_text(one.record->value.value_or(ByteView())));
    if (!record || !record->replaces(newest_, identity_)) return record.has_value();
    newest_ = record;
    if (share_a_server(record->family, other_targets_) &&
        (!last_ || record->generation() >= last_->generation()))
      last_ = record;
    return true;
  };
  const auto is_valid = client::read_fetched(
      switch_partition(), fetched->records ? fetched->records->contiguous() : ByteView(), {}, position, take);
  if (!is_valid) return unexpected(is_valid.error());
  if (!*is_valid)
    return client::refusal(ErrorCode::kInvalidRecord,
                           concat("offset ", position.offset - 1, " is no switch record"));
  if (position.offset == next_) return client::refusal(ErrorCode::kOffsetNotAvailable);
  next_ = position.offset;
  return {};
}

SwitchLog::Outcome SwitchLog::create() {
  if (next_ > 0) return {};
  const auto replicas = static_cast<std::int32_t>(std::clamp<std::size_t>(brokers_, 1, 3));
  // Compaction would keep the loser of two changes.
  const client::NewTopic topic{.name = std::string(kSwitchTopic),
                               .partitions_count = 1,
                               .replication_factor = replicas,
                               .configs = {{"cleanup.policy", "delete"},
                                           {"retention.ms", "-1"},
                                           {"retention.bytes", "-1"},
                                           {"max.message.bytes", "8000000"},
                                           {"min.insync.replicas", replicas == 3 ? "2" : "1"}}};
  if (has_topic()) {  // a client's question may have created it; the login need not have this right
    std::vector<client::ConfigChange> changes;
    for (const auto& [name, value] : topic.configs)
      if (name != "min.insync.replicas") changes.push_back({name, value});
    (void)client::Requester(cluster_, kSwitchLogTime)
        .call(client::alter_configs({.name = topic.name}, changes));
    return {};
  }
  const auto made = client::Requester(cluster_, kSwitchLogTime).call(client::create_topic(topic));
  if (!made && made.error().code != ErrorCode::kTopicAlreadyExists) return unexpected(made.error());
  return repeat_for_switch_log([this]() -> Outcome {
    if (Outcome done = read(); !done || has_topic()) return done;
    return client::refusal(ErrorCode::kUnknownTopicOrPartition);
  });
}

// A repeated record has no effect, because its revision is taken.
SwitchLog::Outcome SwitchLog::append(std::string_view key, std::string_view value) {
  records::BatchOptions options;
  options.codec = records::Codec::kGzip;
  records::BatchBuilder builder(options);
  builder.add(SystemClock().wall_ms(), as_bytes(key), as_bytes(value));
  const std::vector<client::FinishedBatch> batches{{switch_partition(), SharedBytes::own(builder.build())}};
  return repeat_for_switch_log([&]() -> Outcome {
    const auto send = [&](auto done) {
      client::append(cluster_, leader_.id, batches, {.timeout = kSwitchLogTime}, std::move(done));
    };
    const auto written = client::Requester(cluster_, kSwitchLogTime).begin<client::Appended>(send).get();
    Outcome seen = read();
    if (!written) return unexpected(written.error());
    if (!written->front()) return unexpected(written->front().error());
    if (seen && next_ <= written->front()->offset) return client::refusal(ErrorCode::kOffsetNotAvailable);
    return seen;
  });
}

SwitchLog::Outcome SwitchLog::write(SwitchRecord record) {
  record.revision = next_revision();
  if (Outcome made = create(); !made) return made;
  record.log = identity_;
  const std::string text = print_switch_record(record);
  if (Outcome written = append(key_, text); !written) return written;
  if (last_ && print_switch_record(*last_) == text) return {};
  return client::refusal(ErrorCode::kInvalidUpdateVersion, "another instance has made a change meanwhile");
}

SwitchLog::Outcome SwitchLog::try_writing() {
  const Outcome made = create();
  return made ? append("", "") : made;
}

}  // namespace barnabas::proxy
