// Limits on the number of connections (in total, per listener and per address) and on their creation rate.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "common/mutex.h"

namespace barnabas::network {

// Limits how fast each address may open connections. Any thread.
class AddressRates {
 public:
  virtual ~AddressRates() = default;
  // Counts a new connection of the address. Returns 0 if it may stay, otherwise for how long the address must
  // wait; the connection then does not count.
  virtual std::chrono::milliseconds admit(const std::string& address) = 0;
};

// Shared by the listeners of a broker: max.connections, max.connections.per.ip,
// max.connections.per.ip.overrides, max.connection.creation.rate. Any thread. Limits may change at run time;
// existing connections stay open.
class ConnectionLimits {
 public:
  struct Limits {
    std::int64_t in_all = 2'147'483'647;
    std::int64_t per_address = 2'147'483'647;
    std::unordered_map<std::string, std::int64_t> per_address_overrides = {};  // by address as text
    std::map<std::string, std::int64_t, std::less<>> per_listener = {};      // no entry: no limit of its own
    double creations_per_second = 0;                                         // 0: no limit
    std::map<std::string, double, std::less<>> creations_per_listener = {};  // likewise, in addition
  };
  enum class Verdict : std::uint8_t { kAdmitted, kTooMany, kTooManyOnListener, kTooManyFromAddress };

  ConnectionLimits() = default;
  explicit ConnectionLimits(Limits limits) : limits_(std::move(limits)) {}

  void set(Limits limits);
  void set_address_rates(std::shared_ptr<AddressRates> rates);
  // As AddressRates::admit(); 0 without address rates.
  std::chrono::milliseconds wait_of(const std::string& address);
  // Counts the connection if it is admitted. Call release() once for each admitted connection.
  Verdict admit(std::string_view listener, const std::string& address);
  void release(std::string_view listener, const std::string& address);
  // Milliseconds to wait from `now_ns` until the next connection may be accepted. 0: accept now; the
  // connection then counts against the rates.
  std::int64_t delay_before_accept_ms(std::string_view listener, std::int64_t now_ns);

  std::int64_t count() const;
  std::int64_t count_from(const std::string& address) const;

 private:
  mutable Mutex mutex_;
  Limits limits_ GUARDED_BY(mutex_);
  std::shared_ptr<AddressRates> address_rates_ GUARDED_BY(mutex_);
  std::int64_t count_ GUARDED_BY(mutex_) = 0;
  std::map<std::string, std::int64_t, std::less<>> by_listener_ GUARDED_BY(mutex_);
  std::unordered_map<std::string, std::int64_t> by_address_ GUARDED_BY(mutex_);
  // Connections that may be accepted at once, up to one second's worth.
  struct Credit {
    double connections = 0;
    std::int64_t at_ns = 0;

    // Adds what has accrued, and returns the milliseconds until there is one connection.
    std::int64_t wait_ms(double rate, std::int64_t now_ns);
  };
  Credit credit_ GUARDED_BY(mutex_);
  std::map<std::string, Credit, std::less<>> listener_credits_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::network
