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
  static constexpr std::array<std::string_view, 2> kSettings = {kBatchSetting, "segment.bytes"};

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
  // then calls `done`, on any thread. A topic that had room at its last check never waits.
  bool waits(client::Sender& sender, const Topics& topics, Done done);
  // Nullopt if the topic has room, or does not exist.
  std::optional<Obstacle> obstacle(const std::string& topic) const;
  // Lets the next write wait for a check.
  void forget(const std::string& topic);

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
  std::int64_t now_ms() const { return clock_.monotonic_ns() / 1'000'000; }

  const Clock& clock_;
  mutable Mutex mutex_;
  std::map<std::string, State> states_ GUARDED_BY(mutex_);
  OnceASecond warning_;
};

}  // namespace barnabas::proxy
