#include "node/simulation/clients/client.h"

#include "protocol/messages/find_coordinator_request.h"
#include "protocol/messages/find_coordinator_response.h"
#include "protocol/messages/metadata_request.h"

namespace barnabas::node::simulation {
namespace {

constexpr Time kLookUpTime = 700ms;  // Another broker may answer sooner.

}  // namespace

void require_success(std::int16_t code, std::string_view what) {
  const ErrorCode error = protocol::error_from_wire(code);
  if (code != 0) throw Setback{concat(what, " gets ", protocol::error_name(error)), error};
}

Connection::Connection(Endpoint to, const char* client_id) : client_id_(client_id) {
  socket_->connect(to);
}

void Connection::send_frame(protocol::ApiKey api, std::int16_t version,
                            FunctionRef<void(protocol::Writer&)> encode) {
  protocol::Writer writer;
  writer.int32(0);  // the size
  writer.int16(static_cast<std::int16_t>(api));
  writer.int16(version);
  writer.int32(++unanswered_);
  writer.string(client_id_, false);
  writer.unsigned_varint(0);
  encode(writer);
  Buffer frame = writer.finish().to_buffer();
  store_be(frame.data(), static_cast<std::int32_t>(frame.size() - sizeof(std::int32_t)));
  for (ByteView rest = frame; !rest.empty();) {
    socket_->await(EPOLLOUT, scheduler().now() + kLookUpTime);
    const std::int64_t sent = socket_->send(rest);
    if (sent < 0) throw Setback{concat("node ", node(), " takes no request")};
    rest = rest.subspan(static_cast<std::size_t>(sent));
  }
}

SharedBytes Connection::receive_frame(std::string_view name, Time deadline) {
  const auto take = [&](std::size_t count) {
    Buffer bytes(count);
    for (std::span<std::uint8_t> rest = bytes; !rest.empty();) {
      socket_->await(EPOLLIN, deadline);
      const std::int64_t got = socket_->receive(rest);
      if (got <= 0) throw Setback{concat("node ", node(), " sends no ", name)};
      rest = rest.subspan(static_cast<std::size_t>(got));
    }
    return bytes;
  };
  constexpr std::size_t kHeaderBytes = 5;
  const auto frame = SharedBytes::own(take(load_be<std::uint32_t>(take(sizeof(std::uint32_t)).data())));
  --unanswered_;
  return frame.slice(kHeaderBytes, frame.size() - kHeaderBytes);
}

Connection& Client::connection(int node) {
  auto& line = connections_[node];
  if (!line || !line->is_reusable()) line = std::make_unique<Connection>(node);
  return *line;
}

PartitionStates Client::describe(int node, std::size_t* brokers) {
  protocol::MetadataRequest request;
  request.topics.reset();
  auto response = exchange<protocol::MetadataResponse>(node, request, 12, kLookUpTime);
  if (brokers != nullptr) *brokers = response.brokers.size();
  PartitionStates states;
  for (auto& topic : response.topics)
    for (auto& state : topic.partitions) {
      const Partition partition{topic.name.value(), state.partition_index, topic.topic_id};
      states[partition] = std::move(state);
    }
  return states;
}

void Client::forget() {
  stale_at_ = {};
  coordinators_.clear();
}

const PartitionStates& Client::states() {
  if (scheduler().now() < stale_at_) return states_;
  PartitionStates told = describe(any_broker());
  for (auto& [partition, state] : told)
    if (const auto known = states_.find(partition);
        known != states_.end() && known->second.leader_epoch > state.leader_epoch)
      state = known->second;
  if (told.empty()) throw Setback{"no topic is known"};
  stale_at_ = scheduler().now() + 3s;
  return states_ = std::move(told);
}

Partition Client::any_partition(std::string_view topic) {
  std::vector<const Partition*> found;
  for (const auto& [partition, state] : states())
    if (partition.topic == topic) found.push_back(&partition);
  if (found.empty()) throw Setback{concat(topic, " is not known")};
  return *scheduler().dice().element(found);
}

int Client::leader(const Partition& partition) {
  const auto found = states().find(partition);
  if (found == states_.end() || found->second.leader_id < 0)
    throw Setback{concat(partition, " has no leader")};
  return found->second.leader_id;
}

int Client::coordinator(const std::string& key, bool is_of_transaction) {
  if (const auto known = coordinators_.find(key); known != coordinators_.end()) return known->second;
  protocol::FindCoordinatorRequest request;
  request.key = key;
  request.key_type = is_of_transaction ? 1 : 0;
  return coordinators_[key] =
             ask<protocol::FindCoordinatorResponse>(any_broker(), request, 3, kLookUpTime).node_id;
}

}  // namespace barnabas::node::simulation
