// The filters of one virtual cluster.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/clock.h"
#include "dispatch/faults/faults.h"
#include "proxy/filters/audit.h"
#include "proxy/filters/filter.h"
#include "proxy/filters/filter_settings.h"
#include "proxy/filters/timeline.h"
#include "proxy/filters/topic_lookup.h"
#include "proxy/switch/switch_state.h"

namespace barnabas::proxy {

class KeyRing;

// What becomes of a message.
struct Filtered {
  enum class Kind : std::uint8_t {
    kPasses,    // `frame` replaces it, unless that is empty
    kAnswered,  // `frame` is the response; the request is not passed on
    kWaits,     // call again with the same frame after `resume`
    kFails      // FilterContext::closes says why
  };
  Kind kind = Kind::kPasses;
  Buffer frame = {};
};

// Decodes each message once for all filters that want it. Requests pass them forwards, responses backwards.
// Any thread. Frames include their length. After each call, see what the context asks of the connection.
class FilterChain {
 public:
  // The references outlive the chain, which outlives its contexts. It continues the audit, the timeline and
  // the known topics of `earlier`, which has the same audit level.
  FilterChain(const std::string& cluster, FilterSettings settings, dispatch::Faults& faults,
              const std::atomic<bool>& traces, const Clock& clock, OwnClient own_client = {},
              const FilterChain* earlier = nullptr, SwitchState switch_state = {});

  const FilterSettings& settings() const { return settings_; }

  // If not, requests need no context.
  bool is_active() const {
    return is_configured_ || faults_.active() || traces_.load(std::memory_order_relaxed) || timeline_->is_on;
  }
  // By the settings, apart from faults, trace and timeline, which are turned on and off while the proxy runs.
  bool is_configured() const { return is_configured_; }
  const std::string& rule_for_logins() const { return rule_for_logins_; }
  Timeline& timeline() const { return *timeline_; }
  Audit& audit() { return *audit_; }
  const Audit& audit() const { return *audit_; }
  // The next records are encrypted under the current versions of their master keys.
  void check_key_versions();
  KeyRing* keys() const { return keys_.get(); }  // null without encryption
  const WritesByRule& writes() const { return writes_; }
  void inherit_keys(const FilterChain& earlier);
  // Logs the keys that Vault does not provide. Does not block.
  void try_keys();

  std::shared_ptr<FilterContext> begin(const std::shared_ptr<Client>& client, std::int16_t key,
                                       std::int16_t version, std::size_t bytes);
  // False for a write while writes are held. Call it before any of the request is passed on.
  // `head` is the start of its frame, by which an open transaction is recognized.
  bool admits(FilterContext& context, ByteView head = {}) const;
  static bool wants_request(const FilterContext& context) { return context.want_request_ != 0; }
  // `frame` may have a newer version than the one that the client has sent.
  Filtered pass_request(FilterContext& context, ByteView frame, const Resume& resume);
  bool wants_response(FilterContext& context, std::size_t bytes);
  Filtered pass_response(FilterContext& context, ByteView frame, const Resume& resume);
  void end(FilterContext& context);

 private:
  bool waits(FilterContext& context, Message& message, std::uint32_t wanting, const Resume& resume);
  Filtered answer(FilterContext& context, Message& request, std::int32_t correlation_id);
  void show_response(FilterContext& context, Message& response, std::size_t first, std::size_t last);
  Filtered unreadable(FilterContext& context, bool is_needed, std::string_view what,
                      std::string_view reason) const;

  const FilterSettings settings_;
  const std::string rule_for_logins_ = settings_.rule_for_logins();
  const SwitchState switch_state_;
  dispatch::Faults& faults_;
  const std::atomic<bool>& traces_;
  const std::shared_ptr<Audit> audit_;
  const std::shared_ptr<TopicLookup> topics_;
  const std::shared_ptr<Timeline> timeline_;
  std::shared_ptr<KeyRing> keys_;  // null without encryption
  WritesByRule writes_ = WritesByRule(settings_.encryption.rules.size() + 1);
  std::vector<std::unique_ptr<Filter>> filters_;
  std::size_t observers_ = 0;  // the first filters; the others are guards
  bool is_configured_ = false;
};

}  // namespace barnabas::proxy
