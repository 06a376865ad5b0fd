#include "broker/metrics/group_collector.h"

#include <utility>

#include "client/admin/groups.h"
#include "coordinators/runtime/gathering.h"

namespace barnabas::broker {
namespace {

// A partition for which a share group has stored state.
struct StatePartition {
  std::string topic;
  Uuid topic_id;
  std::int32_t partition = 0;
};

std::vector<StatePartition> state_partitions(const controller::MetadataImage& image,
                                             const groups::share::InitializedPartitions& initialized) {
  std::vector<StatePartition> out;
  for (const auto& [id, partitions] : initialized.partitions) {
    const auto topic = image.topic(id);
    if (topic == nullptr) continue;
    for (const std::int32_t number : partitions) out.push_back({topic->name, id, number});
  }
  return out;
}

void add_assigned_topics(GroupCollector::Group& group, const groups::GroupDescription& described) {
  if (described.protocol_type != "consumer") return;
  for (const groups::DescribedMember& member : described.members)
    for (const TopicPartition& partition : client::assigned_partitions(member.assignment))
      group.topics[partition.topic];
}

void add_assigned_topics(GroupCollector::Group& group, const groups::streams::Description& described) {
  if (described.members.empty()) return;
  for (const groups::streams::DescribedSubtopology& part : described.subtopologies) {
    for (const std::string& topic : part.source_topics) group.topics[topic];
    for (const auto& topic : part.repartition_sources) group.topics[topic.name];
  }
}

// Of a consumer group or a share group.
template <class Description>
void add_assigned_topics(GroupCollector::Group& group, const Description& described) {
  for (const groups::DescribedSubscriber& member : described.members)
    for (const groups::DescribedTopic& topic : member.assignment) group.topics[topic.name];
}

}  // namespace

void GroupCollector::ask(groups::GroupCoordinator& coordinator, share::Persister& share_states,
                         const MetadataCache& metadata) {
  const Sources sources{coordinator, share_states, metadata};
  coordinator.list({}, [self = shared_from_this(), sources](groups::ListReply&& reply) {
    self->arrived(0, reply.groups.size() * 2, [&](Groups& out) {
      for (const groups::GroupListing& group : reply.groups) out[group.group_id];
    });
    for (const groups::GroupListing& group : reply.groups) {
      self->ask_members(sources, group);
      if (group.type == groups::share::kGroupType) {
        self->ask_share_offsets(sources, group.group_id);
      } else {
        self->ask_offsets(sources, group.group_id);
      }
    }
  });
}

GroupCollector::Groups GroupCollector::wait(std::chrono::milliseconds timeout) {
  ReleasableLock lock(mutex_);
  complete_.wait_for(lock, timeout, [this]() REQUIRES(mutex_) { return listed_ && missing_ == 0; });
  return std::exchange(groups_, {});
}

void GroupCollector::ask_members(const Sources& sources, const groups::GroupListing& group) {
  const auto count = [self = shared_from_this(), id = group.group_id](auto&& described) {
    self->arrived(1, 0, [&](Groups& out) {
      if (described.front().error != groups::ErrorCode::kNone) return;
      out[id].members = described.front().members.size();
      add_assigned_topics(out[id], described.front());
    });
  };
  if (group.type == groups::consumer::kGroupType) {
    sources.coordinator.describe_consumers({group.group_id}, count);
  } else if (group.type == groups::share::kGroupType) {
    sources.coordinator.describe_shares({group.group_id}, count);
  } else if (group.type == groups::streams::kGroupType) {
    sources.coordinator.describe_streams({group.group_id}, count);
  } else {
    sources.coordinator.describe({group.group_id}, count);
  }
}

void GroupCollector::ask_offsets(const Sources& sources, const std::string& id) {
  groups::FetchOffsetsCommand command;
  command.group_id = id;
  sources.coordinator.fetch_offsets(std::move(command),
                                    [self = shared_from_this(), id](groups::FetchOffsetsReply&& reply) {
                                      self->arrived(1, 0, [&](Groups& out) {
                                        out[id].are_offsets_known = reply.error == groups::ErrorCode::kNone;
                                        for (const groups::FetchedTopic& topic : reply.topics) {
                                          auto& offsets = out[id].topics[topic.name];
                                          for (const auto& one : topic.partitions) {
                                            if (one.offset >= 0) offsets.push_back({one.index, one.offset});
                                          }
                                        }
                                      });
                                    });
}

void GroupCollector::ask_share_offsets(const Sources& sources, const std::string& id) {
  sources.coordinator.share_partitions(
      id, [self = shared_from_this(), sources, id](groups::share::InitializedPartitions&& initialized) {
        using Summaries = std::vector<share::StateSummary>;
        const auto partitions = state_partitions(*sources.metadata.get(), initialized);
        const auto gathering = std::make_shared<coordinators::Gathering<Summaries>>(
            Summaries(partitions.size()), partitions.size(),
            [self, id, partitions, error = initialized.error](Summaries&& all) {
              self->arrived(1, 0, [&](Groups& out) {
                out[id].are_offsets_known = error == groups::ErrorCode::kNone;
                for (std::size_t i = 0; i < all.size(); ++i) {
                  const bool is_known = all[i].result.error == groups::ErrorCode::kNone;
                  if (is_known && all[i].start_offset < 0)
                    continue;  // the group has not read the partition yet
                  Offset offset{partitions[i].partition, is_known ? all[i].start_offset : -1, std::nullopt};
                  if (is_known && all[i].delivery_complete_count >= 0)
                    offset.done = all[i].delivery_complete_count;
                  out[id].topics[partitions[i].topic].push_back(offset);
                }
              });
            });
        for (std::size_t i = 0; i < partitions.size(); ++i) {
          sources.share_states.read_summary(
              {id, partitions[i].topic_id, partitions[i].partition}, 0,
              [gathering, i](share::StateSummary&& summary) {
                gathering->part([&](Summaries& all) { all[i] = std::move(summary); });
              });
        }
      });
}

template <class Put>
void GroupCollector::arrived(std::size_t answers, std::size_t further, Put put) {
  const MutexLock lock(mutex_);
  put(groups_);
  listed_ = true;
  missing_ = missing_ + further - answers;
  if (missing_ == 0) complete_.notify_all();
}

}  // namespace barnabas::broker
