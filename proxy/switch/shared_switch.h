// Keeps an instance in step with the switch records of all its targets; README.md has the protocol.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/error.h"
#include "common/function_ref.h"
#include "common/mutex.h"
#include "network/io_threads.h"
#include "proxy/settings.h"
#include "proxy/switch/switch_record.h"

namespace barnabas::proxy {

// Belongs to a VirtualCluster with targets, and so to one generation. Has a thread for each target, so that a
// silent one delays no lease. Any thread may call, except the I/O threads; only problem() does not block.
class SharedSwitch {
 public:
  using Outcome = Result<void, client::Error>;
  // Gets a record of a later switch, or one that has changed the hold. Must not block.
  using Learned = std::function<void(const SwitchRecord&)>;

  // `running` are the settings of the cluster. `key` names its records.
  SharedSwitch(const ClusterSettings& running, const std::string& key, network::IoThreads& threads,
               Learned learned);
  ~SharedSwitch();  // stop()
  void stop();

  // Waits briefly until each target was asked once.
  void await_first_answers();
  // Why this instance has no lease or shares nothing; empty if all is well.
  std::string problem() const;
  // Whether the error means that the proxy's login cannot keep records, so that the instance acts alone.
  static bool is_denial(const client::Error& error);

  // A hold that cannot be recorded applies to this instance, and is recorded as soon as possible.
  Outcome hold();
  Outcome pause_reads();
  // So is a release while the upstream is down, unless another change is recorded first.
  Outcome release();
  // Finds out whether a switch can be recorded in this target.
  Outcome prepare(const SwitchTarget& target);
  // Needs a hold. Returns the revision that the next two functions expect.
  Result<std::int64_t, client::Error> seal();
  Outcome unseal(std::int64_t revision);
  // Records the switch in the upstream, which decides it.
  Outcome leave(std::int64_t revision, const SwitchRecord& next);
  // Records it in the target instead.
  Outcome force(const SwitchTarget& target, const SwitchRecord& next);

 private:
  struct Place;

  Place& place_of(const std::vector<Address>& servers) const;
  void follow(Place& place);
  Outcome read(Place& place);
  Outcome write(Place& place, SwitchRecord record);
  SwitchRecord own_record(const Place& place) const;
  void renew(Place& upstream);
  Outcome repair(Place& place);
  void look(Place& place);
  std::string objection_in(const Place& place, RecordStanding standing);
  WriteGate::Time lease_end() const REQUIRES(mutex_);
  void publish() REQUIRES(mutex_);
  // `edit` returns false if the record does not allow the change.
  Outcome change(FunctionRef<bool(SwitchRecord&)> edit);

  const std::string name_;
  const SwitchState own_;
  const Learned learned_;
  std::vector<std::unique_ptr<Place>> places_;  // constant
  std::atomic<bool> owes_hold_ = false;
  mutable Mutex mutex_;
  Condition changed_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  WriteGate::Time lease_end_ GUARDED_BY(mutex_);  // as far as the upstream is concerned
  std::string problem_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::proxy
