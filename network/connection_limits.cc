#include "network/connection_limits.h"

#include <algorithm>
#include <cmath>

namespace barnabas::network {

std::string_view Crowding::limit_name() const {
  switch (limit) {
    case Limit::kInAll:
      return "max.connections";
    case Limit::kOpenFiles:
      return "the limit of open files";
    case Limit::kOfListener:
      return "the listener's max.connections";
    case Limit::kOfAddress:
      return "max.connections.per.ip";
  }
  return {};
}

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

bool ConnectionLimits::Reached::is_eased_by(const Holder& other) const {
  return (listener == nullptr || *listener == other.listener) &&
         (address == nullptr || *address == other.address);
}

ConnectionLimits::Reached ConnectionLimits::reached_by(const Holder& holder) const {
  Reached reached;
  const auto reaches = [&reached](Crowding::Limit limit, std::int64_t count, std::int64_t most) {
    if (count >= most) reached.narrowest = limit;
    reached.is_zero |= most <= 0;
    return count >= most;
  };
  using enum Crowding::Limit;
  reaches(kOpenFiles, seats_.count(), limits_.descriptors);
  reaches(kInAll, seats_.count(), limits_.in_all);
  if (const auto own = limits_.per_listener.find(holder.listener);
      own != limits_.per_listener.end() &&
      reaches(kOfListener, seats_.count_on(holder.listener), own->second))
    reached.listener = &holder.listener;
  const auto overridden = limits_.per_address_overrides.find(holder.address);
  if (reaches(kOfAddress, seats_.count_from(holder.address),
              overridden == limits_.per_address_overrides.end() ? limits_.per_address : overridden->second))
    reached.address = &holder.address;
  return reached;
}

Crowding ConnectionLimits::crowding_of(const Reached& reached) const {
  const auto* largest = reached.is_zero
                            ? nullptr
                            : seats_.largest([&](const auto& one) { return reached.is_eased_by(one.first); });
  if (largest == nullptr) return {*reached.narrowest};
  const auto& [holder, seats] = *largest;
  return {*reached.narrowest, holder.listener, holder.address, seats.front()->client_id, std::ssize(seats)};
}

void ConnectionLimits::enter(Seat& seat, Seat::State state) {
  seat.state = state;
  switch (state) {
    case Seat::State::kSeated:
      return seats_.add(seat);
    case Seat::State::kGuest:
      return guests_.push_back(&seat);
    case Seat::State::kDismissed:
      ++dismissed_;
      if (seat.dismiss) seat.dismiss();
  }
}

void ConnectionLimits::leave(Seat& seat) {
  switch (seat.state) {
    case Seat::State::kSeated:
      return seats_.remove(seat);
    case Seat::State::kGuest:
      return void(guests_.remove(&seat));
    case Seat::State::kDismissed:
      --dismissed_;
  }
}

void ConnectionLimits::move(Seat& seat, Seat::State to) {
  leave(seat);
  enter(seat, to);
}

// If there are enough guests, the oldest stranger of the address with the most guests goes.
bool ConnectionLimits::take_guest(Seat& seat) {
  if (dismissed_ >= limits_.guests) return false;
  if (std::ssize(guests_) >= limits_.guests) {
    std::map<std::string_view, int> counts;
    for (const Seat* guest : guests_) ++counts[guest->holder.address];
    const auto rank = [&counts](const Seat* guest) {
      return std::pair(guest->is_stranger.load(), counts.at(guest->holder.address));
    };
    move(**std::ranges::max_element(guests_, {}, rank), Seat::State::kDismissed);
  }
  seat.is_stranger = true;
  enter(seat, Seat::State::kGuest);
  return true;
}

std::optional<Admission> ConnectionLimits::admit(const std::string& listener, const std::string& address,
                                                 std::optional<Crowding>& crowding) {
  auto seat = std::make_unique<Seat>();
  seat->holder = {listener, address};
  bool is_admitted = true;
  {
    const MutexLock lock(mutex_);
    if (const Reached reached = reached_by(seat->holder); reached.narrowest) {
      crowding = crowding_of(reached);
      is_admitted = !reached.is_zero && take_guest(*seat);
    } else {
      enter(*seat, Seat::State::kSeated);
    }
  }
  if (crowding && crowding->connections > 0 && observer_) observer_(*crowding);
  if (!is_admitted) return std::nullopt;
  return Admission(shared_from_this(), std::move(seat));
}

bool ConnectionLimits::make_room(const Seat& newcomer, const Reached& reached, bool is_essential) {
  constexpr std::int64_t kIdleNs = 6'000'000'000;  // longer than the default pause between two heartbeats
  // As in Kafka, the applications of one address count as one client for its limit.
  if (!is_essential && reached.address != nullptr) return false;
  const auto* largest = seats_.largest([&](const ConnectionSeats::Holding& one) {
    return reached.is_eased_by(one.first) &&
           !(one.first.is_essential && std::ssize(one.second) <= kMaxEssential);
  });
  if (largest == nullptr ||
      (!is_essential && std::ssize(largest->second) < seats_.count_of(newcomer.holder) + 2))
    return false;
  const auto activity = [](const Seat* seat) { return seat->active_at_ns.load(std::memory_order_relaxed); };
  Seat* const idlest = *std::ranges::min_element(largest->second, {}, [&](const Seat* seat) {
    return std::pair(seat->awaits_answer.load(std::memory_order_relaxed), activity(seat));
  });
  // A leak with a new name for each connection looks like many small applications.
  if (!is_essential && (idlest->awaits_answer || activity(&newcomer) - activity(idlest) < kIdleNs))
    return false;
  move(*idlest, Seat::State::kDismissed);
  return true;
}

bool ConnectionLimits::introduce(Seat& seat, const Introduction& client) {
  const MutexLock lock(mutex_);
  if (seat.state == Seat::State::kDismissed) return false;
  leave(seat);
  seat.client_id = client.client_id;
  seat.holder.family = client.family;
  seat.holder.is_essential = client.is_essential;
  seat.is_stranger = false;
  const Reached reached = seat.state == Seat::State::kGuest ? reached_by(seat.holder) : Reached();
  const bool is_essential = client.is_essential && seats_.count_of(seat.holder) < kMaxEssential;
  const bool has_seat = !reached.narrowest || make_room(seat, reached, is_essential);
  enter(seat, has_seat ? Seat::State::kSeated : Seat::State::kGuest);
  // If the nodes alone exceed a limit, their further connections stay guests.
  return has_seat || is_essential;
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
  const bool shares = !limits_.of_nodes.contains(listener);
  const std::int64_t wait_ms = std::max(shares ? credit_.wait_ms(limits_.creations_per_second, now_ns) : 0,
                                        own == nullptr ? 0 : own->wait_ms(rate->second, now_ns));
  if (wait_ms > 0) return wait_ms;
  if (shares) credit_.connections -= 1;
  if (own != nullptr) own->connections -= 1;
  return 0;
}

std::int64_t ConnectionLimits::count() const {
  const MutexLock lock(mutex_);
  return seats_.count();
}

std::int64_t ConnectionLimits::count_from(const std::string& address) const {
  const MutexLock lock(mutex_);
  return seats_.count_from(address);
}

Admission::~Admission() {
  if (!seat_) return;
  const MutexLock lock(limits_->mutex_);
  limits_->leave(*seat_);
}

void Admission::on_dismissal(std::function<void()> dismiss) {
  const MutexLock lock(limits_->mutex_);
  seat_->dismiss = std::move(dismiss);
  if (seat_->state == Seat::State::kDismissed) seat_->dismiss();
}

}  // namespace barnabas::network
