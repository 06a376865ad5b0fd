#include "security/quotas/client_rules.h"

#include "common/bytes.h"
#include "common/hashing/xxhash.h"
#include "common/strings/text.h"

namespace barnabas::security {
namespace {

constexpr std::size_t kLongName = 200;

// Clients choose their ids, of up to 32 KiB. A long one is kept as its beginning and a checksum.
std::string bounded(std::string_view name) {
  if (name.size() <= kLongName) return std::string(name);
  return concat(name.substr(0, kLongName), '#', xxh3_64(as_bytes(name)));
}

}  // namespace

void ClientRules::Limits::set(const Name& name, double limit) {
  if (name)
    named[*name] = limit;
  else
    others = limit;
}

std::optional<double> ClientRules::Limits::find(std::string_view name) const {
  if (name.empty()) return std::nullopt;
  const auto found = named.find(name);
  return found == named.end() ? others : found->second;
}

void ClientRules::set_user(const Name& user, double limit) {
  empty_ = false;
  users_.set(user, limit);
}

void ClientRules::set_client(const Name& client_id, double limit) {
  empty_ = false;
  clients_.set(client_id, limit);
}

void ClientRules::set_pair(const Name& user, const Name& client_id, double limit) {
  empty_ = false;
  (user ? clients_of_users_[*user] : clients_of_others_).set(client_id, limit);
}

std::optional<ClientRules::Match> ClientRules::find(std::string_view user, std::string_view client_id) const {
  const auto own = clients_of_users_.find(user);
  if (own != clients_of_users_.end())
    if (const auto limit = own->second.find(client_id))
      return Match{*limit, {bounded(user), bounded(client_id)}};
  if (const auto named = users_.named.find(user); named != users_.named.end())
    return Match{named->second, {bounded(user), ""}};
  if (const auto limit = clients_of_others_.find(client_id))
    return Match{*limit, {bounded(user), bounded(client_id)}};
  if (users_.others) return Match{*users_.others, {bounded(user), ""}};
  if (const auto limit = clients_.find(client_id)) return Match{*limit, {"", bounded(client_id)}};
  return std::nullopt;
}

}  // namespace barnabas::security
