#include "network/connection_limits.h"

#include <algorithm>
#include <cmath>

#include "common/assert.h"

namespace barnabas::network {
namespace {

template <class Map, class Key>
std::int64_t count_in(const Map& counts, const Key& key) {
  const auto found = counts.find(key);
  return found == counts.end() ? 0 : found->second;
}

template <class Map, class Key>
void drop_one(Map& counts, const Key& key) {
  const auto found = counts.find(key);
  ASSERT(found != counts.end() && found->second > 0);
  if (--found->second == 0) counts.erase(found);
}

}  // namespace

void ConnectionLimits::set(Limits limits) {
  const MutexLock lock(mutex_);
  limits_ = std::move(limits);
}

void ConnectionLimits::set_address_rates(std::shared_ptr<AddressRates> rates) {
  const MutexLock lock(mutex_);
  address_rates_ = std::move(rates);
}

std::chrono::milliseconds ConnectionLimits::wait_of(const std::string& address) {
  std::shared_ptr<AddressRates> rates;
  {
    const MutexLock lock(mutex_);
    rates = address_rates_;
  }
  return rates ? rates->admit(address) : std::chrono::milliseconds(0);
}

ConnectionLimits::Verdict ConnectionLimits::admit(std::string_view listener, const std::string& address) {
  const MutexLock lock(mutex_);
  if (count_ >= limits_.in_all) return Verdict::kTooMany;
  const auto on_listener = limits_.per_listener.find(listener);
  if (on_listener != limits_.per_listener.end() && count_in(by_listener_, listener) >= on_listener->second)
    return Verdict::kTooManyOnListener;
  const auto overridden = limits_.per_address_overrides.find(address);
  const auto allowed =
      overridden == limits_.per_address_overrides.end() ? limits_.per_address : overridden->second;
  if (count_in(by_address_, address) >= allowed) return Verdict::kTooManyFromAddress;
  ++count_;
  ++by_listener_[std::string(listener)];
  ++by_address_[address];
  return Verdict::kAdmitted;
}

void ConnectionLimits::release(std::string_view listener, const std::string& address) {
  const MutexLock lock(mutex_);
  ASSERT(count_ > 0);
  --count_;
  drop_one(by_listener_, listener);
  drop_one(by_address_, address);
}

std::int64_t ConnectionLimits::Credit::wait_ms(double rate, std::int64_t now_ns) {
  const double most = std::max(rate, 1.0);
  const double passed_s = static_cast<double>(now_ns - at_ns) / 1e9;
  connections = at_ns == 0 || rate <= 0 ? most : std::min(most, connections + passed_s * rate);
  at_ns = rate <= 0 ? 0 : now_ns;
  return connections >= 1 ? 0 : static_cast<std::int64_t>(std::ceil((1 - connections) / rate * 1000));
}

std::int64_t ConnectionLimits::delay_before_accept_ms(std::string_view listener, std::int64_t now_ns) {
  const MutexLock lock(mutex_);
  const auto rate = limits_.creations_per_listener.find(listener);
  Credit* const own =
      rate == limits_.creations_per_listener.end() ? nullptr : &listener_credits_[rate->first];
  const std::int64_t wait_ms = std::max(credit_.wait_ms(limits_.creations_per_second, now_ns),
                                        own == nullptr ? 0 : own->wait_ms(rate->second, now_ns));
  if (wait_ms > 0) return wait_ms;
  credit_.connections -= 1;
  if (own != nullptr) own->connections -= 1;
  return 0;
}

std::int64_t ConnectionLimits::count() const {
  const MutexLock lock(mutex_);
  return count_;
}

std::int64_t ConnectionLimits::count_from(const std::string& address) const {
  const MutexLock lock(mutex_);
  return count_in(by_address_, address);
}

}  // namespace barnabas::network
