#include "client/leaders.h"

#include "client/admin/topics.h"

namespace barnabas::client {
namespace {

FoundLeaders leaders_in(const ClusterTopics& answer, const std::vector<std::string>& names) {
  FoundLeaders found{answer.cluster.cluster_id, answer.cluster.nodes.size()};
  for (const std::string& name : names) found.topics[name];
  for (const Topic& topic : answer.topics) {
    TopicLeaders& leaders = found.topics[topic.name];
    leaders = {topic.error, std::vector<Leader>(topic.partitions.size())};
    for (const Partition& partition : topic.partitions) {
      const auto index = static_cast<std::size_t>(partition.index);
      if (index < leaders.partitions.size())
        leaders.partitions[index] = {partition.leader, partition.leader_epoch, topic.id};
    }
  }
  return found;
}

}  // namespace

void find_leaders(const Admin& admin, const std::vector<std::string>& names, bool create,
                  Callback<FoundLeaders> done) {
  admin.run(find_brokers_and_topics(names, create),
            [names, done = std::move(done)](Result<ClusterTopics, Error> answer) mutable {
              if (!answer) return done(unexpected(std::move(answer.error())));
              done(leaders_in(*answer, names));
            });
}

}  // namespace barnabas::client
