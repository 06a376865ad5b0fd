#include "network/connection_seats.h"

#include <algorithm>

namespace barnabas::network {
namespace {

using SeatCounts = std::map<std::string, std::int64_t>;

std::int64_t count_in(const SeatCounts& counts, const std::string& key) {
  const auto found = counts.find(key);
  return found == counts.end() ? 0 : found->second;
}

void drop_one(SeatCounts& counts, const std::string& key) {
  if (--counts.at(key) == 0) counts.erase(key);
}

}  // namespace

bool ConnectionSeats::LargerFirst::operator()(const Holding* one, const Holding* other) const {
  if (one->second.size() != other->second.size()) return one->second.size() > other->second.size();
  return one->first < other->first;
}

void ConnectionSeats::add(Seat& seat) {
  Holding& holding = *by_holder_.try_emplace(seat.holder).first;
  ranking_.erase(&holding);
  seat.place = holding.second.insert(holding.second.end(), &seat);
  ranking_.insert(&holding);
  ++count_;
  ++by_listener_[seat.holder.listener];
  ++by_address_[seat.holder.address];
}

void ConnectionSeats::remove(Seat& seat) {
  const auto holding = by_holder_.find(seat.holder);
  ranking_.erase(&*holding);
  holding->second.erase(seat.place);
  if (holding->second.empty())
    by_holder_.erase(holding);
  else
    ranking_.insert(&*holding);
  --count_;
  drop_one(by_listener_, seat.holder.listener);
  drop_one(by_address_, seat.holder.address);
}

std::int64_t ConnectionSeats::count_on(const std::string& listener) const {
  return count_in(by_listener_, listener);
}

std::int64_t ConnectionSeats::count_from(const std::string& address) const {
  return count_in(by_address_, address);
}

std::int64_t ConnectionSeats::count_of(const Holder& holder) const {
  const auto found = by_holder_.find(holder);
  return found == by_holder_.end() ? 0 : std::ssize(found->second);
}

const ConnectionSeats::Holding* ConnectionSeats::largest(FunctionRef<bool(const Holding&)> wanted) const {
  const auto found = std::ranges::find_if(ranking_, [&](const Holding* one) { return wanted(*one); });
  return found == ranking_.end() ? nullptr : *found;
}

}  // namespace barnabas::network
