// Writes with acks=1 and without a producer id, and repeats nothing. Such a record may be lost until a
// consumer has seen it, but only with a change of leader. In kUnclean, any record may be lost, but the
// replicas must agree in the end.
#include "client/consumer/fetched_records.h"
#include "node/simulation/clients/requests.h"
#include "node/simulation/clients/stream.h"
#include "node/simulation/clients/workload.h"

namespace barnabas::node::simulation {
namespace {

class HastyProducer final : public Workload {
 public:
  HastyProducer(Scene scene, const char* topic) : Workload(scene), topic_(topic) {}

  void step() override { write(client_.any_partition(topic_), 1); }

  void finish() override {
    if (topic_ != kUnclean) return place_lasting_records();
    const Partition partition = client_.any_partition(kUnclean);
    if (!last_) last_ = write(partition, -1);
    const auto& [offset, name] = *last_;
    const Ids replicas = client_.states().at(partition).replica_nodes;
    const Names first = read(partition, replicas[0], offset);
    if (!first.contains(offset) || first.at(offset) != name)
      violate("acknowledged_is_kept", concat(partition, " lacks ", name, " at offset ", offset));
    for (const int node : std::span(replicas).subspan(1))
      if (read(partition, node, offset) != first)
        throw Setback{concat(partition, " differs on the nodes ", replicas[0], " and ", node)};
    const auto is_lost = [&first](const auto& one) {
      return !first.contains(one.first) || first.at(one.first) != one.second;
    };
    if (std::ranges::any_of(acknowledged_, is_lost)) reach("unclean_losses");
  }

 private:
  using Names = std::map<std::int64_t, std::string>;  // by offset

  struct Written {
    Partition partition;
    std::int32_t leader_epoch;  // as it was known before the write
    Sent* record;
    std::int64_t offset;
  };

  void place_lasting_records() {
    const PartitionStates& states = client_.states();
    for (const auto& [partition, leader_epoch, record, offset] : written_)
      if (const PartitionState& state = states.at(partition); state.leader_epoch == leader_epoch)
        history_.ledger(partition).place(*record, offset, state.leader_id);
  }

  // Returns the offset and the name of the batch's last record.
  std::pair<std::int64_t, std::string> write(const Partition& partition, std::int16_t acks) {
    Stream stream(history_, partition, -1, -1);
    Stream::Batch batch = stream.next_batch();
    protocol::ProduceRequest request = stream.request_for(batch);
    request.acks = acks;
    const int leader = client_.leader(partition);
    const std::int32_t leader_epoch = client_.states().at(partition).leader_epoch;
    const auto response = client_.ask<protocol::ProduceResponse>(leader, request, 13);
    const std::int64_t base = response.responses.at(0).partition_responses.at(0).base_offset;
    written_.push_back({partition, leader_epoch, batch.records.front(), base});
    return acknowledged_.emplace_back(base + std::ssize(batch.records) - 1, batch.records.back()->name);
  }

  Names read(const Partition& partition, int node, std::int64_t last) {
    Names names;
    std::set<std::string> seen;
    const auto take = [&](const client::ReceivedRecord& record) {
      record.record->headers.for_each(
          [&](const records::HeaderView& header) { names[record.offset] = header.key; });
      if (!seen.insert(names[record.offset]).second)
        violate("once_and_in_order",
                concat(partition, " on node ", node, " has ", names[record.offset], " twice"));
      return true;
    };
    for (client::Position position; position.offset <= last;) {
      const std::int64_t from = position.offset;
      const Ledger::Fetched fetched = fetch(client_, node, partition, from, 50'000);
      if (!fetched.records ||
          !client::read_fetched({}, fetched.records->contiguous(), {.end = last + 1}, position, take) ||
          position.offset == from)
        throw Setback{concat(partition, " on node ", node, " is read up to ", from, " of ", last)};
    }
    return names;
  }

  const std::string topic_;
  std::optional<std::pair<std::int64_t, std::string>> last_;  // with acks=all, after all faults
  std::vector<std::pair<std::int64_t, std::string>> acknowledged_;
  std::vector<Written> written_;
};

}  // namespace

std::unique_ptr<Workload> hasty_producer(Scene scene, const char* topic) {
  return std::make_unique<HastyProducer>(scene, topic);
}

}  // namespace barnabas::node::simulation
