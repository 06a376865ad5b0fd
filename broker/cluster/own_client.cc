#include "broker/cluster/own_client.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "client/versions.h"
#include "common/strings/text.h"
#include "protocol/messages/request_header.h"
#include "protocol/messages/response_header.h"

namespace barnabas::broker {
namespace {

client::Error node_stops() {
  return {client::Error::Kind::kStopped, "the node stops"};
}

}  // namespace

OwnClient::OwnClient(network::IoThreads& threads, const Clock& clock, const MetadataCache& metadata,
                     PeerListener listener, std::int32_t own_id)
    : loop_(threads.shared_loop(0)),
      metadata_(metadata),
      inter_broker_name_(listener.name),
      own_id_(own_id),
      peers_(threads, loop_, metadata, std::move(listener), "admin", own_id),
      dispatcher_(apis_, clock, nullptr) {}

void OwnClient::send(client::Target target, std::unique_ptr<client::Call> call) {
  if (target.kind == client::Target::Kind::kNode && target.node != own_id_)
    return peers_.send(target.node, std::move(call));
  send_here(std::move(call));
}

void OwnClient::after(std::chrono::milliseconds delay, client::Callback<void> done) {
  auto due = [weak = weak_from_this(), done = std::move(done)]() mutable {
    const auto self = weak.lock();
    if (!self || self->is_stopped()) return done(unexpected(node_stops()));
    done({});
  };
  loop_->post(
      [loop = loop_.get(), delay, due = std::move(due)]() mutable { loop->after(delay, std::move(due)); });
}

bool OwnClient::is_stopped() {
  const MutexLock lock(mutex_);
  return stopped_;
}

void OwnClient::send_here(std::unique_ptr<client::Call> call) {
  const protocol::ApiInfo& api = call->api();
  const dispatch::ServedApi* served = apis_.find(static_cast<std::int16_t>(api.key));
  if (served == nullptr)
    return call->fail({client::Error::Kind::kUnsupportedVersion, concat("the node lacks ", api.name)});
  const std::int16_t version = std::min(served->max_version, call->options().max_version);
  protocol::RequestHeader header;
  header.request_api_key = static_cast<std::int16_t>(api.key);
  header.request_api_version = version;
  protocol::Writer writer;
  header.encode(writer, protocol::request_header_version(api, version));
  call->encode(writer, version);
  if (writer.failed()) return call->fail(client::encoding_failure(concat(api.name, ": ", writer.error())));

  auto asker = std::make_shared<dispatch::ClientConnection>();
  ReleasableLock lock(mutex_);
  if (stopped_) {
    lock.unlock();
    return call->fail(node_stops());
  }
  const std::uint64_t id = next_id_++;
  waiting_.emplace(id, Waiting{std::move(call), version, asker});
  lock.unlock();
  loop_->post([self = shared_from_this(), id, asker, frame = writer.finish().to_buffer()]() mutable {
    self->dispatch(id, std::move(asker), std::move(frame));
  });
}

void OwnClient::dispatch(std::uint64_t id, std::shared_ptr<dispatch::ClientConnection> asker, Buffer frame) {
  if (is_stopped()) return;
  asker->listener = listener();
  asker->peer_address = asker->local_address = "127.0.0.1";
  asker->works = true;
  dispatcher_.dispatch(std::move(asker), SharedBytes::own(std::move(frame)),
                       network::ResponseSlot(shared_from_this(), id));
}

// Responses name only brokers that have this listener. A node that is no broker may not know theirs.
std::string OwnClient::listener() const {
  const auto image = metadata_.get();
  if (image->broker(own_id_) != nullptr) return inter_broker_name_;
  for (const auto& [id, broker] : image->brokers())
    if (broker->active() && !broker->endpoints.empty()) return broker->endpoints.front().listener;
  return inter_broker_name_;
}

void OwnClient::complete(std::uint64_t id, network::ResponseOutcome&& outcome) {
  ReleasableLock lock(mutex_);
  const auto found = waiting_.extract(id);
  lock.unlock();
  if (!found) return;
  const auto& [call, version, asker] = found.mapped();
  if (outcome.kind != network::ResponseOutcome::Kind::kSend)
    return call->fail({client::Error::Kind::kDisconnected, std::move(outcome.reason)});
  Buffer frame;
  try {
    frame = outcome.payload.to_buffer();
  } catch (const std::system_error& failure) {  // records that cannot be read from their file
    return call->fail({client::Error::Kind::kMalformedResponse, failure.what()});
  }
  protocol::Reader reader(SharedBytes::own(std::move(frame)));
  protocol::ResponseHeader header;
  if (!header.decode(reader, protocol::response_header_version(call->api(), version)) ||
      !call->decode(reader, version))
    return call->fail({client::Error::Kind::kMalformedResponse, std::string(reader.error())});
  call->succeed();
}

void OwnClient::stop() {
  ReleasableLock lock(mutex_);
  stopped_ = true;
  const auto ended = std::exchange(waiting_, {});
  lock.unlock();
  for (const auto& [id, waiting] : ended) {
    waiting.asker->gone = true;
    waiting.call->fail(node_stops());
  }
  peers_.stop();  // waits for the loop, and so for a handler that has begun
}

}  // namespace barnabas::broker
