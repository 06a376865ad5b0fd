// What clients have done that Kafka's protocol cannot tell afterwards. The console and the doctor show it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/mutex.h"

namespace barnabas {

struct ClientEvent {
  enum class Kind : std::uint8_t {
    // Causes of rebalances; the subject is the group.
    kJoined,
    kLeft,
    kChanged,
    kCreatedTopic,  // by asking for its metadata; the subject is the topic
    kMissedAddress  // the subject is the listener
  };
  Kind kind = Kind::kChanged;
  std::int64_t time_ms = 0;  // since 1970
  std::string subject = {};
  std::string client_id = {};  // empty: no client has caused it
  std::string host = {};       // of the client
  std::string detail = {};

  bool is_of_group() const { return kind <= Kind::kChanged; }
};

// The latest events. Thread-safe.
class ClientEvents {
 public:
  static constexpr std::size_t kTextBytesMax = 255;

  explicit ClientEvents(std::size_t most = 64) : most_(most) {}

  // Drops the oldest event at the limit. Shortens the client id and the detail, and ignores an event whose
  // subject is too long.
  void add(ClientEvent event);
  // Appends the events, the oldest first.
  void copy_to(std::vector<ClientEvent>& all) const;

 private:
  const std::size_t most_;
  mutable Mutex mutex_;
  std::vector<ClientEvent> events_ GUARDED_BY(mutex_);
};

}  // namespace barnabas
