// Consumers with read_committed, at leaders and at followers. The ledgers judge what they get.
#include "node/simulation/clients/requests.h"
#include "node/simulation/clients/workload.h"

namespace barnabas::node::simulation {
namespace {

// Reads a piece of any partition from any replica, often near its end.
class RandomReader final : public Workload {
 public:
  using Workload::Workload;

  void step() override {
    const Partition partition =
        dice_.one_in(2) ? client_.any_partition(kPlain) : dice_.element(client_.states()).first;
    if (partition.topic == kUnclean) return;
    Ledger& ledger = history_.ledger(partition);
    const std::int64_t end = ledger.end(), start = std::min(end, ledger.deletable());
    const std::int64_t offset = dice_.between(dice_.one_in(2) ? start : std::max(start, end - 10), end);
    const int node = client_.any_broker();
    const auto& states = client_.states();
    if (!states.contains(partition) || !has(states.at(partition).replica_nodes, node)) return;
    const std::int64_t stable = read({partition, node, offset});
    if (start < stable && stable < end) read(edges_.emplace_back(partition, node, stable - 1));
    if (edges_.size() < 5 && (edges_.empty() || !dice_.one_in(10))) return;
    const Place earlier = edges_.front();
    edges_.pop_front();
    read(earlier);
  }

 private:
  struct Place {
    Partition partition;
    int node;
    std::int64_t offset;
  };

  // Returns the replica's last stable offset.
  std::int64_t read(const Place& place) {
    const auto fetched =
        fetch(client_, place.node, place.partition, place.offset, dice_.pick({1, 3000, 3000}));
    history_.ledger(place.partition).read(fetched, place.offset, place.node);
    return fetched.last_stable_offset;
  }

  std::deque<Place> edges_;  // A replica could show no more there. It is asked again later.
};

// Follows all partitions of one broker in a fetch session, which names only what has changed.
class SessionReader final : public Workload {
 public:
  using Workload::Workload;

  void step() override {
    if (!has(plan_.brokers, node_)) node_ = client_.any_broker();
    protocol::FetchRequest request = new_fetch(500);
    request.session_epoch = std::exchange(epoch_, 0);  // Any failure begins a new session.
    request.session_id = session_;
    if (request.session_epoch == 0) told_.clear();
    std::map<Partition, std::int64_t> wanted;
    for (const auto& [partition, state] : client_.states()) {
      if (!has(state.replica_nodes, node_) || (partition.topic != kPlain && partition.topic != kKeyed))
        continue;
      const std::int64_t offset = std::max(positions_[partition], history_.ledger(partition).deletable());
      wanted[partition] = positions_[partition] = offset;
      const auto before = told_.extract(partition);
      if (!before || before.mapped() != offset) add_to_fetch(request, partition, offset, 20'000);
    }
    for (const auto& [partition, offset] : std::exchange(told_, wanted)) {
      request.forgotten_topics_data.emplace_back().topic_id = partition.topic_id;
      request.forgotten_topics_data.back().partitions = {partition.number};
    }
    const auto response = client_.exchange<protocol::FetchResponse>(node_, request, kFetchVersion);
    require_success(response.error_code, "a fetch session");
    session_ = response.session_id;
    if (session_ != 0) epoch_ = request.session_epoch + 1;
    for (const auto& topic : response.responses)
      for (const auto& fetched : topic.partitions)
        for (const auto& [partition, offset] : told_)
          if (partition.topic_id == topic.topic_id && partition.number == fetched.partition_index)
            positions_[partition] = history_.ledger(partition).read(fetched, offset, node_);
  }

  void finish() override {
    for (auto before = positions_; step(), before != positions_;) before = positions_;
    for (const auto& [partition, offset] : told_)
      if (offset < history_.ledger(partition).end())
        throw Setback{concat("the session on node ", node_, " is at offset ", offset, " of ", partition)};
  }

 private:
  int node_ = client_.any_broker();
  std::int32_t session_ = 0, epoch_ = 0;
  std::map<Partition, std::int64_t> positions_, told_;
};

}  // namespace

std::unique_ptr<Workload> random_reader(Scene scene) {
  return std::make_unique<RandomReader>(scene);
}

std::unique_ptr<Workload> session_reader(Scene scene) {
  return std::make_unique<SessionReader>(scene);
}

}  // namespace barnabas::node::simulation
