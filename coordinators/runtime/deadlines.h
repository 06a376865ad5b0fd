// The deadlines of one shard. Has no clock: the caller passes the time and takes the events that are due.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

namespace barnabas::coordinators {

template <class Event>
class Deadlines;

// A handle to one deadline. Move-only, so that each deadline has one owner.
class Deadline {
 public:
  Deadline() = default;
  Deadline(Deadline&& other) noexcept : id_(std::exchange(other.id_, 0)), place_(other.place_) {}
  Deadline& operator=(Deadline&& other) noexcept {
    id_ = std::exchange(other.id_, 0);
    place_ = other.place_;
    return *this;
  }
  // True until the deadline is cancelled, even after its event was taken.
  bool armed() const { return id_ != 0; }

 private:
  template <class Event>
  friend class Deadlines;
  std::uint64_t id_ = 0;
  std::uint32_t place_ = 0;
};

// Not thread-safe: used under the shard's lock. Deadlines at the same time are taken in the order in which
// they were set or moved.
//
// Most deadlines are session time-outs, which every heartbeat moves and which rarely expire. So moving a
// deadline to a later time only stores the new time; it is requeued when its old time is reached.
template <class Event>
class Deadlines {
 public:
  // Sets `deadline` and cancels its previous event.
  void set(Deadline& deadline, std::int64_t at_ms, Event event) {
    cancel(deadline);
    if (free_.empty()) {
      free_.push_back(static_cast<std::uint32_t>(entries_.size()));
      entries_.emplace_back();
    }
    deadline.place_ = free_.back();
    free_.pop_back();
    Entry& entry = entries_[deadline.place_];
    entry.event = std::move(event);
    entry.due = {at_ms, ++last_id_};
    entry.id = deadline.id_ = last_id_;
    enqueue(deadline.place_);
  }
  // Changes the time and keeps the event. False if the deadline is no longer pending.
  bool move(Deadline& deadline, std::int64_t at_ms) {
    if (!is_pending(deadline)) {
      deadline.id_ = 0;
      return false;
    }
    Entry& entry = entries_[deadline.place_];
    entry.due = {at_ms, ++last_id_};
    if (entry.due < entry.queued) enqueue(deadline.place_);
    return true;
  }
  void cancel(Deadline& deadline) {
    if (is_pending(deadline)) release(deadline.place_);
    deadline.id_ = 0;
    drop_dead();
  }
  // The time of a pending deadline, else nullopt.
  std::optional<std::int64_t> at_ms(const Deadline& deadline) const {
    return is_pending(deadline) ? std::optional(entries_[deadline.place_].due.at_ms) : std::nullopt;
  }
  // No event is due before this time; the next event may be later.
  std::optional<std::int64_t> next_ms() const {
    if (queue_.empty()) return std::nullopt;
    return queue_.front().moment.at_ms;
  }
  // Removes and returns the earliest event that is due at `now_ms`. Its handle becomes stale; all methods
  // accept stale handles.
  std::optional<Event> take_due(std::int64_t now_ms) {
    if (queue_.empty() || queue_.front().moment.at_ms > now_ms) return std::nullopt;
    // Requeues the moved deadlines at the front, so that next_ms() does not return one of their old times.
    while (entries_[queue_.front().place].due != queue_.front().moment) {
      enqueue(queue_.front().place);
      drop_dead();
    }
    if (queue_.front().moment.at_ms > now_ms) return std::nullopt;
    const std::uint32_t place = queue_.front().place;
    std::optional<Event> event(std::move(entries_[place].event));
    release(place);
    drop_dead();
    return event;
  }
  std::size_t size() const { return entries_.size() - free_.size(); }

 private:
  struct Moment {
    std::int64_t at_ms = 0;
    std::uint64_t order = 0;
    auto operator<=>(const Moment&) const = default;
  };
  struct Entry {
    Event event{};
    std::uint64_t id = 0;  // of the handle; 0 if the entry is free
    Moment due;
    Moment queued;  // its moment in the queue, at or before `due`
  };
  // An element of the heap, ordered by moment. Dead if its entry was freed or requeued.
  struct Turn {
    Moment moment;
    std::uint32_t place;
    bool operator>(const Turn& other) const { return moment > other.moment; }
  };

  bool is_pending(const Deadline& deadline) const {
    return deadline.armed() && entries_[deadline.place_].id == deadline.id_;
  }
  bool is_dead(const Turn& turn) const { return entries_[turn.place].queued != turn.moment; }
  void enqueue(std::uint32_t place) {
    // Removes the dead elements when they are more than half of the queue.
    if (queue_.size() > 2 * size() + 64) {
      std::erase_if(queue_, [this](const Turn& turn) { return is_dead(turn); });
      std::make_heap(queue_.begin(), queue_.end(), std::greater<>());
    }
    entries_[place].queued = entries_[place].due;
    queue_.push_back({entries_[place].due, place});
    std::push_heap(queue_.begin(), queue_.end(), std::greater<>());
  }
  void release(std::uint32_t place) {
    entries_[place] = {};
    free_.push_back(place);
  }
  void drop_dead() {
    while (!queue_.empty() && is_dead(queue_.front())) {
      std::pop_heap(queue_.begin(), queue_.end(), std::greater<>());
      queue_.pop_back();
    }
  }

  std::vector<Entry> entries_;
  std::vector<std::uint32_t> free_;  // places in entries_
  std::vector<Turn> queue_;
  std::uint64_t last_id_ = 0;
};

}  // namespace barnabas::coordinators
