// Limits on the number of connections (in total, per listener and per address) and on their creation rate.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "common/mutex.h"
#include "network/connection.h"
#include "network/connection_seats.h"

namespace barnabas::network {

// Limits how fast each address may open connections. Any thread.
class AddressRates {
 public:
  virtual ~AddressRates() = default;
  // Counts a new connection of the address. Returns 0 if it may stay, otherwise for how long the address must
  // wait; the connection then does not count.
  virtual std::chrono::milliseconds admit(const std::string& address) = 0;
};

class Admission;

// A limit that is reached, and who has the largest share of it.
struct Crowding {
  enum class Limit : std::uint8_t { kInAll, kOpenFiles, kOfListener, kOfAddress };
  Limit limit = Limit::kInAll;
  std::string listener = {}, address = {}, client_id = {};
  std::int64_t connections = 0;  // of that holder; 0 if the limit is 0

  std::string_view limit_name() const;
};

// Shared by the listeners of a broker: max.connections, max.connections.per.ip,
// max.connections.per.ip.overrides, max.connection.creation.rate. Any thread. Limits may change at run time;
// existing connections stay open. Held by shared_ptr.
//
// Nodes, operators and applications may share a listener and an address, so only a request tells them apart.
// A connection beyond a limit is therefore a guest until it has introduced itself. It then takes the seat of
// the idlest connection of the largest holder, if it is essential, or if that connection has long been idle
// and its own holder is smaller by two. Otherwise it is refused. So no application displaces a busy one.
class ConnectionLimits : public std::enable_shared_from_this<ConnectionLimits> {
 public:
  struct Limits {
    std::int64_t in_all = 2'147'483'647;
    std::int64_t per_address = 2'147'483'647;
    std::unordered_map<std::string, std::int64_t> per_address_overrides = {};  // by address as text
    std::map<std::string, std::int64_t, std::less<>> per_listener = {};      // no entry: no limit of its own
    double creations_per_second = 0;                                         // 0: no limit
    std::map<std::string, double, std::less<>> creations_per_listener = {};  // likewise, in addition
    std::set<std::string, std::less<>> of_nodes = {};  // listeners that creations_per_second spares
    std::int64_t descriptors = 2'147'483'647;          // like in_all
    // The most guests. As many further connections may be closing. With 0, a limit refuses at once.
    std::int64_t guests = 0;
  };
  // A holder with more connections is not essential, whatever it says.
  static constexpr std::int64_t kMaxEssential = 16;

  ConnectionLimits() = default;
  explicit ConnectionLimits(Limits limits) : limits_(std::move(limits)) {}

  void set(Limits limits);
  void set_address_rates(std::shared_ptr<AddressRates> rates);
  // As AddressRates::admit(); 0 without address rates.
  std::chrono::milliseconds wait_of(const std::string& address);
  // `observer` is called for each connection that meets a limit above 0. Call before the first connection.
  void report_to(std::function<void(const Crowding&)> observer) { observer_ = std::move(observer); }
  // None if the connection is refused. Sets `crowding` if it meets a limit, also if it becomes a guest.
  std::optional<Admission> admit(const std::string& listener, const std::string& address,
                                 std::optional<Crowding>& crowding);
  // Milliseconds to wait from `now_ns` until the next connection may be accepted. 0: accept now; the
  // connection then counts against the rates.
  std::int64_t delay_before_accept_ms(std::string_view listener, std::int64_t now_ns);

  std::int64_t count() const;
  std::int64_t count_from(const std::string& address) const;

 private:
  friend class Admission;
  // The limits that a further connection of a holder would exceed.
  struct Reached {
    std::optional<Crowding::Limit> narrowest;
    bool is_zero = false;
    const std::string *listener = nullptr, *address = nullptr;  // null unless its limit is among them

    bool is_eased_by(const Holder& other) const;
  };

  Reached reached_by(const Holder& holder) const REQUIRES(mutex_);
  Crowding crowding_of(const Reached& reached) const REQUIRES(mutex_);
  bool take_guest(Seat& seat) REQUIRES(mutex_);
  bool make_room(const Seat& newcomer, const Reached& reached, bool is_essential) REQUIRES(mutex_);
  void move(Seat& seat, Seat::State to) REQUIRES(mutex_);
  void enter(Seat& seat, Seat::State state) REQUIRES(mutex_);
  void leave(Seat& seat) REQUIRES(mutex_);
  bool introduce(Seat& seat, const Introduction& client);

  std::function<void(const Crowding&)> observer_;
  mutable Mutex mutex_;
  Limits limits_ GUARDED_BY(mutex_);
  std::shared_ptr<AddressRates> address_rates_ GUARDED_BY(mutex_);
  ConnectionSeats seats_ GUARDED_BY(mutex_);
  std::list<Seat*> guests_ GUARDED_BY(mutex_);  // the oldest first
  std::int64_t dismissed_ GUARDED_BY(mutex_) = 0;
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

// Holds one admitted connection in ConnectionLimits and releases it when destroyed. Move-only.
class Admission {
 public:
  Admission(std::shared_ptr<ConnectionLimits> limits, std::unique_ptr<Seat> seat)
      : limits_(std::move(limits)), seat_(std::move(seat)) {}
  Admission(Admission&&) noexcept = default;
  Admission& operator=(Admission&&) = delete;
  ~Admission();

  // `dismiss` is called when the connection must close, on any thread and under the lock of the limits.
  void on_dismissal(std::function<void()> dismiss);
  // As Connection::introduce, but the caller closes the connection.
  bool introduce(const Introduction& client) { return limits_->introduce(*seat_, client); }
  bool is_stranger() const { return seat_->is_stranger; }
  void note_request(std::int64_t now_ns) { seat_->active_at_ns.store(now_ns, std::memory_order_relaxed); }
  void set_awaits_answer(bool awaits) { seat_->awaits_answer.store(awaits, std::memory_order_relaxed); }

 private:
  std::shared_ptr<ConnectionLimits> limits_;
  std::unique_ptr<Seat> seat_;
};

}  // namespace barnabas::network
