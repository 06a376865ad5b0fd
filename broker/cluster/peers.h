// Requests to the other brokers of the cluster.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/metadata_cache.h"
#include "client/servers.h"
#include "common/strings/text.h"
#include "security/client_security.h"

namespace barnabas::broker {

// How the brokers of the cluster reach each other.
struct PeerListener {
  std::string name;
  std::shared_ptr<const security::ClientSecurity> security = {};  // null: PLAINTEXT
};

// Finds a broker's address in the metadata, on the listener for brokers. One object has one connection to
// each broker, which answers its requests one after the other; each purpose has an object of its own, so that
// none waits for another. Any thread may call; see client::Servers for the callbacks. The metadata must
// outlive it.
class Peers {
 public:
  // `purpose` is a part of the client id, which the other broker's logs show.
  Peers(network::IoThreads& threads, std::shared_ptr<network::EventLoop> loop, const MetadataCache& metadata,
        PeerListener listener, std::string_view purpose, std::int32_t own_id)
      : metadata_(metadata),
        listener_(std::move(listener.name)),
        servers_(threads, std::move(loop), options(purpose, own_id, std::move(listener.security))) {}

  template <class Response, class Request>
  void send(std::int32_t broker, Request request, client::RequestOptions options,
            client::Callback<Response> done) {
    send(broker, client::make_call<Response>(std::move(request), options, std::move(done)));
  }
  void send(std::int32_t broker, std::unique_ptr<client::Call> call) {
    auto address = address_of(broker);
    if (!address)
      return call->fail(
          {client::Error::Kind::kCannotConnect, concat("broker ", broker, " has no listener ", listener_)});
    servers_.send(std::move(*address), std::move(call));
  }

  std::optional<client::Address> address_of(std::int32_t broker) const {
    const auto image = metadata_.get();
    const auto* registration = image->broker(broker);
    const auto* endpoint = registration == nullptr ? nullptr : registration->endpoint(listener_);
    if (endpoint == nullptr) return std::nullopt;
    return client::Address{endpoint->host, endpoint->port};
  }

  // See client::Servers::disconnect.
  void disconnect(std::int32_t broker) {
    if (const auto address = address_of(broker)) servers_.disconnect(*address);
  }
  void stop() { servers_.stop(); }

  static client::ClusterOptions options(std::string_view purpose, std::int32_t own_id,
                                        std::shared_ptr<const security::ClientSecurity> security) {
    client::ClusterOptions options;
    options.client_id = concat("broker-", own_id, "-", purpose);
    options.connect_timeout = std::chrono::milliseconds(3'000);
    options.security = std::move(security);
    return options;
  }

  static bool is_for_controllers(std::string_view purpose) {
    constexpr std::array<std::string_view, 7> kPurposes{"start",      "votes",   "quorum",    "metadata",
                                                        "heartbeats", "changes", "forwarding"};
    return std::ranges::count(kPurposes, purpose) > 0;
  }

 private:
  const MetadataCache& metadata_;
  const std::string listener_;
  client::Servers servers_;
};

}  // namespace barnabas::broker
