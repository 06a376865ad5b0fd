// Decides what clients may do.
#pragma once

#include <cstdint>
#include <string_view>

#include "security/operation.h"

namespace barnabas::security {

// Who asks.
struct Subject {
  std::string_view principal;     // "User:alice"
  std::string_view host;          // the client's address, "10.0.0.7"
  std::string_view request = {};  // "Fetch", for the audit log
};

// Which decisions the audit log gets. Kafka does not log what is merely left out of a list.
enum class Audit : std::uint8_t { kAll, kAllowed, kNone };

// Any thread.
class Authorizer {
 public:
  virtual ~Authorizer() = default;
  virtual bool allows(const Subject& subject, Operation operation, ResourceType type, std::string_view name,
                      Audit audit) const = 0;
  // Whether the subject may do this with at least one resource of the type (KIP-679).
  virtual bool allows_any(const Subject& subject, Operation operation, ResourceType type) const = 0;
  // A number that changes after the rules have changed.
  virtual std::uint64_t version() const = 0;
};

}  // namespace barnabas::security
