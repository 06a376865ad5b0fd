// Makes sure that encrypted topics take the full batches of default clients.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/admin/configs.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/once_a_second.h"

namespace barnabas::proxy {

// Reads the limits of topics with the proxy's own client, and raises those that are too low. Any thread may
// call. Checks keep it alive. Topics have their names in the upstream.
class SizeLimits : public std::enable_shared_from_this<SizeLimits> {
 public:
  // Encrypted, a batch of 1 MB from librdkafka needs up to 2.6 MB, and a compressed one from Java 4.9 MB.
  static constexpr std::int64_t kMinBytes = 8 << 20;
  static constexpr std::string_view kBatchSetting = "max.message.bytes";
  // A broker also refuses a batch that is larger than a segment.
  static constexpr std::string_view kSegmentSetting = "segment.bytes";
  static constexpr std::array kSettings = {kBatchSetting, kSegmentSetting};

  // Why a topic must not be written.
  struct Obstacle {
    std::string message;  // for the client, so it names no broker
    bool may_pass = false;
  };
  using Topics = std::set<std::string>;
  using Done = std::function<void()>;

  explicit SizeLimits(const Clock& clock) : clock_(clock) {}

  // Whether this value of this setting would refuse a batch of kMinBytes.
  static bool is_too_low(std::string_view setting, std::string_view value);
  // The command that gives a topic these settings, such as "max.message.bytes=8388608".
  static std::string command_for(std::string_view topic, std::string_view settings);

  // Checks the topics whose state is unknown or old. Returns true if a write must wait for that, and only
  // then calls `done`, on any thread. A topic that had room at its last check waits only with `distrusts`.
  bool waits(client::Sender& sender, const Topics& topics, bool distrusts, Done done);
  // Nullopt if the topic has room, or does not exist.
  std::optional<Obstacle> obstacle(const std::string& topic) const;
  // False if the topic is known to have had room ever since this time of now_ms().
  bool may_have_lacked_room(const std::string& topic, std::int64_t since_ms) const;
  std::int64_t now_ms() const { return clock_.monotonic_ns() / 1'000'000; }

 private:
  struct State {
    std::optional<Obstacle> obstacle;
    std::int64_t checked_ms = 0;
  };
  struct Check {
    client::Admin admin;
    std::int64_t deadline_ms = 0;
    Done done;
  };
  using Raises = std::map<std::string, std::vector<std::string>>;  // the low settings of each topic

  void read(const Check& check, const Topics& topics);
  void raise(const Check& check, const Raises& raises);
  void note_failure(const std::string& topic, const client::Error& error, std::string message);
  void note(const std::string& topic, std::optional<Obstacle> obstacle);
  void note_lack(const std::string& topic);

  const Clock& clock_;
  mutable Mutex mutex_;
  std::map<std::string, State> states_ GUARDED_BY(mutex_);
  // When a check has last failed, or found a low limit.
  std::map<std::string, std::int64_t> lacked_ms_ GUARDED_BY(mutex_);
  OnceASecond warning_;
};

}  // namespace barnabas::proxy
