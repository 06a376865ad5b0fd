#include "broker/unreached_addresses.h"

#include <algorithm>
#include <optional>

#include "common/logging.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

const Logger addresses_logger("kafka.server.AdvertisedListeners");

constexpr std::size_t kMaxClients = 64;  // that are watched at a time, and that are reported in total
constexpr std::size_t kReturns = 3;      // connections without work that show a client which starts over

std::string sentence(const std::string& client_id, const dispatch::ClientConnection& client,
                     const Address& advertised) {
  return concat("Client ", client_id, " at ", client.peer_address, " has connected to ", client.local_address,
                ":", client.local_port, " and was told to continue at ", advertised.host, ":",
                advertised.port, ", but has not arrived there within ",
                UnreachedAddresses::kArrivalTimeout.count(),
                " seconds. If it cannot reach that address, correct the entry of ", client.listener,
                " in advertised.listeners, or set barnabas.advertise.adaptive=true");
}

ClientEvent event_of(const std::string& client_id, const dispatch::ClientConnection& client,
                     const Address& advertised) {
  return {.kind = ClientEvent::Kind::kMissedAddress,
          .subject = client.listener,
          .client_id = client_id,
          .host = client.peer_address,
          .detail = concat("It connected to ", client.local_address, ":", client.local_port,
                           ", was told to continue at ", advertised.host, ":", advertised.port,
                           ", and did not arrive there within ", UnreachedAddresses::kArrivalTimeout.count(),
                           " seconds.", client.gone ? " This is normal only if it has ended meanwhile." : ""),
          .code = client.gone ? 1 : 0};
}

bool is_librdkafka(const dispatch::ClientConnection& client) {
  return client.software_name.contains("rdkafka") || client.software_name.starts_with("confluent-kafka");
}

bool has_ended_idle(const std::shared_ptr<dispatch::ClientConnection>& client) {
  return client->gone && !client->works;
}

}  // namespace

void UnreachedAddresses::told(const dispatch::RequestContext& context, const Address& advertised) {
  const dispatch::ClientConnection& client = *context.client;
  if (client.works || advertised == Address{client.local_address, client.local_port}) return;
  const bool may_return = note_ && is_librdkafka(client);
  std::uint64_t number = 0;
  {
    const MutexLock lock(mutex_);
    if (missing_.size() >= kMaxClients || reported_.size() >= kMaxClients ||
        reported_.contains({client.listener, client.peer_address}) ||
        std::ranges::any_of(missing_,
                            [&](const Missing& one) { return one.connection.lock() == context.client; }))
      return;
    number = ++last_number_;
    missing_.push_back(
        {number, context.client, context.client_id_or_empty(), client.peer_address, advertised, may_return});
    count_ = missing_.size();
  }
  // Recent versions of librdkafka close their first connection as soon as they have the metadata. That looks
  // like a tool that has ended, so it gives an event but no warning.
  auto closing = may_return ? context.client : nullptr;
  scheduler_.after(kArrivalTimeout, [this, number, closing = std::move(closing)] {
    if (closing && has_ended_idle(closing)) {
      const MutexLock lock(mutex_);
      const auto found = std::ranges::find(missing_, number, &Missing::number);
      if (found != missing_.end() && (found->next.empty() || found->next.size() == kReturns) &&
          std::ranges::all_of(found->next, has_ended_idle))
        note_(event_of(found->client_id, *closing, found->advertised));
    }
    check(number);
  });
}

// The client id does not count: a proxy introduces itself under its own.
void UnreachedAddresses::connected(const dispatch::RequestContext& context) {
  if (count_ == 0) return;
  const MutexLock lock(mutex_);
  const std::string& peer = context.client->peer_address;
  std::erase_if(missing_, [&](const Missing& one) { return one.peer == peer && !one.may_return; });
  for (Missing& one : missing_)
    if (one.peer == peer && one.next.size() < kReturns) one.next.push_back(context.client);
  count_ = missing_.size();
}

void UnreachedAddresses::check(std::uint64_t number) {
  std::optional<Missing> missing;
  std::shared_ptr<dispatch::ClientConnection> client;
  {
    const MutexLock lock(mutex_);
    const auto found = std::ranges::find(missing_, number, &Missing::number);
    if (found == missing_.end()) return;  // it has connected again
    missing = std::move(*found);
    missing_.erase(found);
    count_ = missing_.size();
    client = missing->connection.lock();
    if (!client || client->gone || client->works || !missing->next.empty()) return;
    if (!reported_.insert({client->listener, client->peer_address}).second) return;
  }
  addresses_logger.warn(sentence(missing->client_id, *client, missing->advertised));
  if (note_) note_(event_of(missing->client_id, *client, missing->advertised));
}

}  // namespace barnabas::broker
