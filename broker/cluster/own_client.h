// The client with which a node sends requests to its own cluster.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "broker/cluster/peers.h"
#include "client/sender.h"
#include "common/mutex.h"
#include "dispatch/dispatcher.h"
#include "network/response_slot.h"

namespace barnabas::broker {

// Requests to this node, to any node and to the controller go to the handlers of apis() without a socket. No
// ACL or quota applies to them, and they wait for their handler without a timeout. Requests to other brokers
// use the inter-broker listener, with the rights of this broker there. Create it with make_shared.
class OwnClient final : public client::Sender,
                        public network::ResponseSink,
                        public std::enable_shared_from_this<OwnClient> {
 public:
  // The references outlive the object.
  OwnClient(network::IoThreads& threads, const Clock& clock, const MetadataCache& metadata,
            PeerListener listener, std::int32_t own_id);

  // Fill it before the first request.
  dispatch::ApiTable& apis() { return apis_; }

  void send(client::Target target, std::unique_ptr<client::Call> call) override;
  void after(std::chrono::milliseconds delay, client::Callback<void> done) override;
  // Ends all requests, also later ones, with kStopped. No handler is called afterwards. Not from an I/O
  // thread.
  void stop();

 private:
  struct Waiting {
    std::unique_ptr<client::Call> call;
    std::int16_t version = 0;
    std::shared_ptr<dispatch::ClientConnection> asker;  // is gone after stop(), as a closed connection is
  };

  bool is_stopped();
  void send_here(std::unique_ptr<client::Call> call);
  void dispatch(std::uint64_t id, std::shared_ptr<dispatch::ClientConnection> asker, Buffer frame);
  std::string listener() const;
  void complete(std::uint64_t id, network::ResponseOutcome&& outcome) override;

  const std::shared_ptr<network::EventLoop> loop_;
  const MetadataCache& metadata_;
  const std::string inter_broker_name_;
  const std::int32_t own_id_;
  Peers peers_;
  dispatch::ApiTable apis_;
  const dispatch::Dispatcher dispatcher_;
  Mutex mutex_;
  std::map<std::uint64_t, Waiting> waiting_ GUARDED_BY(mutex_);
  std::uint64_t next_id_ GUARDED_BY(mutex_) = 0;
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::broker
