// Which quota applies to a client.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/strings/text_map.h"

namespace barnabas::security {

// Whose use counts together. An empty user stands for all users, an empty client id for all clients.
struct QuotaOwner {
  std::string user;
  std::string client_id;
  bool operator==(const QuotaOwner&) const = default;
};

// The quotas of one kind, for users, client ids and combinations. Fill it, then read it from any thread.
class ClientRules {
 public:
  struct Match {
    double limit = 0;
    QuotaOwner owner;
  };
  // An entity's name; nullopt is the default entity.
  using Name = std::optional<std::string>;

  void set_user(const Name& user, double limit);
  void set_client(const Name& client_id, double limit);
  void set_pair(const Name& user, const Name& client_id, double limit);

  bool empty() const { return empty_; }
  // The most specific quota, in Kafka's order: a user's quotas precede those of the default user, and these
  // precede those of client ids. At each of these levels, combinations with client ids come first.
  std::optional<Match> find(std::string_view user, std::string_view client_id) const;

 private:
  struct Limits {
    void set(const Name& name, double limit);
    // Nullopt for an empty name, which has no quota of its own.
    std::optional<double> find(std::string_view name) const;

    TextMap<double> named;
    std::optional<double> others;
  };

  bool empty_ = true;
  Limits users_;
  Limits clients_;
  TextMap<Limits> clients_of_users_;
  Limits clients_of_others_;  // of the default user
};

}  // namespace barnabas::security
