#include "tools/rpk/ranges.h"

#include <algorithm>
#include <set>

#include "common/strings/joined.h"
#include "tools/admin/topics.h"
#include "tools/clients/consumer_settings.h"

namespace barnabas::tools::rpk {

Ranges stored_ranges(const Call& call, const std::vector<std::string>& topics, bool committed_only,
                     bool skips_offline) {
  AdminClient admin(call.admin());
  const std::vector<std::string> chosen = split(joined(call.values("partitions")), ',');
  std::set<std::string> missing(chosen.begin(), chosen.end());
  std::vector<TopicPartition> partitions;
  for (const Topic& topic : describe_topics(admin, topics)) {
    for (const Partition& one : topic.partitions) {
      missing.erase(concat(one.index));
      if (skips_offline && one.leader < 0) continue;
      if (chosen.empty() || std::ranges::count(chosen, concat(one.index)) > 0)
        partitions.push_back({topic.name, one.index});
    }
  }
  if (partitions.empty() && skips_offline) return {};
  if (partitions.empty() || !missing.empty())
    refuse("the topics have no such partitions: " + joined(missing));
  return {require_offsets(admin, partitions, kEarliest),
          require_offsets(admin, partitions, kLatest, committed_only)};
}

ConsumerSettings reader_settings(const Call& call) {
  Properties properties = call.connection();
  properties.emplace_back("auto.offset.reset", call.value("offset") == "end" ? "latest" : "earliest");
  properties.emplace_back("allow.auto.create.topics", "false");
  if (call.is_own()) properties.emplace(properties.begin(), "isolation.level", "read_committed");
  if (call.has("read-uncommitted")) properties.emplace_back("isolation.level", "read_uncommitted");
  if (call.is_on("read-committed")) properties.emplace_back("isolation.level", "read_committed");
  return consumer_settings(properties, std::nullopt);
}

void read_ranges(Consumer& consumer, const Ranges& ranges, client::SeeRecord see) {
  using std::chrono::steady_clock;
  bool goes_on = true;
  const auto see_within = [&](const ReceivedRecord& one) {
    if (one.offset < ranges.end.at({std::string(one.topic), one.partition})) goes_on = see(one);
    return goes_on;
  };
  auto progress = steady_clock::now();
  for (Positions open = ranges.first; goes_on && stop_signal() == 0; open = consumer.positions()) {
    std::erase_if(open, [&](const auto& one) { return one.second >= ranges.end.at(one.first); });
    consumer.assign(open);
    if (open.empty()) return;
    consumer.poll(steady_clock::now() + std::chrono::milliseconds(100), see_within);
    if (consumer.positions() != open) progress = steady_clock::now();
    if (steady_clock::now() - progress > consumer.settings().connection.api_timeout)
      throw Failure(protocol::ErrorCode::kRequestTimedOut,
                    concat("The records of partition ", open.begin()->first.partition, " of ",
                           open.begin()->first.topic, " do not arrive."));
  }
}

void read_recent(const Call& call, const std::string& topic, std::int64_t offsets, client::SeeRecord see) {
  constexpr std::size_t kMaxPartitions = 32;
  const Ranges stored = stored_ranges(call, {topic}, false, /*skips_offline=*/true);
  Ranges recent;
  for (const auto& [partition, end] : stored.end) {
    if (end == stored.first.at(partition) || recent.end.size() == kMaxPartitions) continue;
    recent.first[partition] = std::max(end - offsets, stored.first.at(partition));
    recent.end[partition] = end;
  }
  ConsumerSettings settings = reader_settings(call);
  settings.committed_only = false;
  Consumer consumer(std::move(settings));
  read_ranges(consumer, recent, see);
}

std::vector<RecordPlace> find_last_records(Consumer& consumer, const Ranges& ranges, std::size_t count,
                                           FunctionRef<bool(const ReceivedRecord&)> matches) {
  std::map<TopicPartition, std::map<std::int64_t, std::int64_t>> times;  // by offset
  // Compaction and transactions leave offsets without records, so growing windows move toward the start.
  Positions unread = ranges.end;
  for (auto width = static_cast<std::int64_t>(count); !unread.empty();
       width = std::min(width, INT64_MAX / 4) * 4) {
    Ranges window{unread, unread};
    for (auto& [partition, offset] : window.first)
      offset = std::max(offset - width, ranges.first.at(partition));
    read_ranges(consumer, window, [&](const ReceivedRecord& one) {
      if (!matches(one)) return true;
      auto& found = times[{std::string(one.topic), one.partition}];
      found[one.offset] = one.timestamp;
      if (found.size() > count) found.erase(found.begin());
      return true;
    });
    unread = window.first;
    std::erase_if(unread, [&](const auto& one) {
      return one.second == ranges.first.at(one.first) || times[one.first].size() == count;
    });
  }
  std::erase_if(times, [](const auto& one) { return one.second.empty(); });
  std::vector<RecordPlace> places;
  while (places.size() < count && !times.empty()) {
    const auto newest =
        std::ranges::max_element(times, {}, [](const auto& one) { return one.second.rbegin()->second; });
    places.emplace_back(newest->first, newest->second.rbegin()->first);
    newest->second.erase(places.back().second);
    if (newest->second.empty()) times.erase(newest);
  }
  std::ranges::reverse(places);
  return places;
}

}  // namespace barnabas::tools::rpk
