#include "broker/metrics/group_metrics.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

using groups::GroupState;

constexpr std::chrono::milliseconds kScrapeTimeout{500};

void write_offsets(MetricsWriter& writer, const std::string& group, const std::string& topic,
                   const std::vector<GroupCollector::Offset>& offsets, const LogEnds::Ends& ends) {
  double offset_sum = 0, lag_sum = 0;
  std::size_t known_offsets = 0, known_lags = 0;
  for (const GroupCollector::Offset& one : offsets) {
    if (one.offset < 0) continue;
    const MetricLabels labels{
        {"consumergroup", group}, {"partition", std::to_string(one.partition)}, {"topic", topic}};
    writer.gauge("kafka_consumergroup_current_offset", "Offset the group has committed.", labels,
                 static_cast<double>(one.offset));
    offset_sum += static_cast<double>(one.offset);
    ++known_offsets;
    const auto end = ends.find({topic, one.partition});
    if (!one.done || end == ends.end()) continue;
    const auto lag = static_cast<double>(std::max<std::int64_t>(end->second - one.offset - *one.done, 0));
    writer.gauge("kafka_consumergroup_lag", "Records between the committed offset and the high watermark.",
                 labels, lag);
    lag_sum += lag;
    ++known_lags;
  }
  const MetricLabels labels{{"consumergroup", group}, {"topic", topic}};
  if (known_offsets == offsets.size())
    writer.gauge("kafka_consumergroup_current_offset_sum", "Sum of the committed offsets of all partitions.",
                 labels, offset_sum);
  if (known_lags == offsets.size())
    writer.gauge("kafka_consumergroup_lag_sum", "Sum of the lags of all partitions.", labels, lag_sum);
}

// The partitions of a topic that have had records, and in which a group has no offset within the log. None if
// that is unknown for one.
std::optional<std::vector<TopicPartition>> partitions_without_offset(
    const controller::TopicImage& topic, const std::vector<GroupCollector::Offset>& offsets,
    const LogEnds::Ends& ends) {
  std::map<std::int32_t, std::int64_t> committed;
  for (const GroupCollector::Offset& one : offsets) {
    if (one.offset < 0) return std::nullopt;
    committed[one.partition] = one.offset;
  }
  std::vector<TopicPartition> found;
  for (TopicPartition name{topic.name, 0}; name.partition < topic.partition_count(); ++name.partition) {
    const auto end = ends.find(name);
    if (end == ends.end()) return std::nullopt;
    const auto own = committed.find(name.partition);
    if (end->second > 0 && (own == committed.end() || own->second > end->second)) found.push_back(name);
  }
  return found;
}

void write_lag_without_offset(MetricsWriter& writer, const MetricLabels& labels,
                              const std::vector<TopicPartition>& names, const LogEnds::Ends& starts,
                              const LogEnds::Ends& ends) {
  std::int64_t lag = 0;
  for (const TopicPartition& name : names) {
    const auto start = starts.find(name);
    if (start == starts.end()) return;
    lag += std::max<std::int64_t>(ends.at(name) - start->second, 0);
  }
  writer.gauge("barnabas_consumergroup_lag_without_offset",
               "Offsets of the partitions in which the group has no committed offset within the log.", labels,
               static_cast<double>(lag));
}

// All partitions of the topics that the groups read.
std::set<TopicPartition> partitions_read(const controller::MetadataImage& image,
                                         const GroupCollector::Groups& groups) {
  std::set<TopicPartition> names;
  for (const auto& [id, group] : groups) {
    for (const auto& [name, offsets] : group.topics) {
      const auto topic = image.topic(name);
      if (!topic || names.contains({name, 0})) continue;
      for (std::int32_t number = 0; number < topic->partition_count(); ++number) names.insert({name, number});
    }
  }
  return names;
}

}  // namespace

void GroupMetrics::write(MetricsWriter& writer) {
  write_counts(writer);
  const auto collector = std::make_shared<GroupCollector>();
  collector->ask(groups_, share_states_, metadata_);
  const GroupCollector::Groups all = collector->wait(kScrapeTimeout);
  const auto image = metadata_.get();
  const LogEnds::Ends ends = find_ends(*image, partitions_read(*image, all), LogEnds::Side::kEnd);
  std::vector<std::pair<MetricLabels, std::vector<TopicPartition>>> lacking;
  std::set<TopicPartition> all_lacking;
  for (const auto& [id, group] : all) {
    if (group.members)
      writer.gauge("kafka_consumergroup_members", "Members of the group.", {{"consumergroup", id}},
                   static_cast<double>(*group.members));
    for (const auto& [name, offsets] : group.topics) {
      const auto topic = image->topic(name);
      if (!topic) continue;
      if (!offsets.empty()) write_offsets(writer, id, name, offsets, ends);
      auto found = partitions_without_offset(*topic, offsets, ends);
      if (!found || !group.are_offsets_known) continue;
      all_lacking.insert(found->begin(), found->end());
      lacking.emplace_back(MetricLabels{{"consumergroup", id}, {"topic", name}}, std::move(*found));
    }
  }
  const LogEnds::Ends starts = find_ends(*image, all_lacking, LogEnds::Side::kStart);
  for (const auto& [labels, names] : lacking) write_lag_without_offset(writer, labels, names, starts, ends);
}

// A follower's high watermark may be old, so only leaders count.
LogEnds::Ends GroupMetrics::find_ends(const controller::MetadataImage& image,
                                      const std::set<TopicPartition>& names, LogEnds::Side side) const {
  LogEnds::Ends ends;
  LogEnds::ByLeader elsewhere;
  for (const TopicPartition& name : names) {
    const auto* partition = image.topic(name.topic)->partition(name.partition);
    if (const auto here = partitions_.find(name.topic, name.partition); here && (*here)->is_leader())
      ends[name] =
          side == LogEnds::Side::kEnd ? (*here)->log().high_watermark() : (*here)->log().log_start_offset();
    else if (partition != nullptr && partition->has_leader())
      elsewhere[partition->leader].insert(name);
  }
  ends.merge(log_ends_->ask(elsewhere, kScrapeTimeout, side));
  return ends;
}

void GroupMetrics::write_counts(MetricsWriter& writer) const {
  const groups::GroupCounts counts = groups_.counts();
  const auto gauge = [&](std::string_view name, std::string_view help, std::size_t value) {
    writer.gauge(concat("kafka_coordinator_group_groupmetadatamanager_", name), help, {},
                 static_cast<double>(value));
  };
  gauge("numgroups", "Groups that this broker coordinates.", counts.groups);
  gauge("numoffsets", "Offsets that groups have committed.", counts.offsets);
  gauge("numgroupsdead", "Dead groups in memory: always 0, since they are removed at once.", 0);
  for (std::size_t state = 0; state < counts.classic_by_state.size(); ++state) {
    gauge(concat("numgroups", lower_case(group_state_name(static_cast<GroupState>(state)))),
          "Classic groups in that state.", counts.classic_by_state[state]);
  }
  const auto count_of = [&](std::string_view protocol, const auto& by_state) {
    writer.gauge("kafka_server_group_coordinator_metrics_group_count", "Groups of that protocol.",
                 {{"protocol", std::string(protocol)}},
                 static_cast<double>(std::accumulate(by_state.begin(), by_state.end(), std::size_t{0})));
  };
  count_of("classic", counts.classic_by_state);
  count_of("consumer", counts.consumer_by_state);
  writer.gauge("kafka_server_group_coordinator_metrics_consumer_group_rebalance_count",
               "Rebalances of consumer groups since this broker became their coordinator.", {},
               static_cast<double>(counts.consumer_rebalances));
  // Kafka's consumer-group-count, by state.
  for (std::size_t state = 0; state < counts.consumer_by_state.size(); ++state) {
    const auto name = groups::consumer::group_state_name(static_cast<groups::consumer::GroupState>(state));
    writer.gauge("kafka_server_group_coordinator_metrics_consumer_group_count",
                 "Groups of the consumer protocol in that state.", {{"state", lower_case(name)}},
                 static_cast<double>(counts.consumer_by_state[state]));
  }
  writer.average_and_max("kafka_server_group_coordinator_metrics_partition_load_time",
                         "Milliseconds to load a partition of __consumer_offsets.", {}, groups_.load_times());
  write_share_counts(writer, counts);
  write_streams_counts(writer, counts);
}

// Kafka's share-group-count, group-count with protocol share, and share-group-rebalance-count.
void GroupMetrics::write_share_counts(MetricsWriter& writer, const groups::GroupCounts& counts) {
  std::size_t all = 0;
  for (std::size_t state = 0; state < counts.share_by_state.size(); ++state) {
    const auto name = groups::share::group_state_name(static_cast<groups::share::GroupState>(state));
    all += counts.share_by_state[state];
    writer.gauge("kafka_server_group_coordinator_metrics_share_group_count", "Share groups in that state.",
                 {{"state", lower_case(name)}}, static_cast<double>(counts.share_by_state[state]));
  }
  writer.gauge("kafka_server_group_coordinator_metrics_group_count", "Groups of that protocol.",
               {{"protocol", "share"}}, static_cast<double>(all));
  writer.gauge("kafka_server_group_coordinator_metrics_share_group_rebalance_count",
               "Rebalances of share groups since this broker became their coordinator.", {},
               static_cast<double>(counts.share_rebalances));
}

// Kafka's streams-group-count, group-count with protocol streams, and streams-group-rebalance-count.
void GroupMetrics::write_streams_counts(MetricsWriter& writer, const groups::GroupCounts& counts) {
  std::size_t all = 0;
  for (std::size_t state = 0; state < counts.streams_by_state.size(); ++state) {
    const auto name = groups::streams::group_state_name(static_cast<groups::streams::GroupState>(state));
    all += counts.streams_by_state[state];
    writer.gauge("kafka_server_group_coordinator_metrics_streams_group_count",
                 "Streams groups in that state.", {{"state", lower_case(name)}},
                 static_cast<double>(counts.streams_by_state[state]));
  }
  writer.gauge("kafka_server_group_coordinator_metrics_group_count", "Groups of that protocol.",
               {{"protocol", "streams"}}, static_cast<double>(all));
  writer.gauge("kafka_server_group_coordinator_metrics_streams_group_rebalance_count",
               "Rebalances of streams groups since this broker became their coordinator.", {},
               static_cast<double>(counts.streams_rebalances));
}

}  // namespace barnabas::broker
