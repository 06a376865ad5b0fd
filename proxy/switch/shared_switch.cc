#include "proxy/switch/shared_switch.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "proxy/cluster_security.h"
#include "proxy/switch/switch_log.h"

namespace barnabas::proxy {
namespace {

using protocol::ErrorCode;

const Logger shared_switch_logger("proxy.Switch");
constexpr std::chrono::milliseconds kLookInterval(250), kDeniedInterval(10'000);
// A replica that is cut off stays in sync for a broker's session, which is 9 s by default.
constexpr std::chrono::seconds kLifeOfMark(7);

std::unexpected<client::Error> overtaken() {
  return client::refusal(ErrorCode::kInvalidUpdateVersion, "another instance has made a change meanwhile");
}

}  // namespace

struct SharedSwitch::Place {
  SwitchTarget target;
  bool is_upstream = false, has_login = false;
  std::optional<client::Cluster> cluster;
  std::jthread thread, renewer;
  std::atomic<bool> refuses_login = false;  // since its last answer

  Mutex turn;                    // for the next four; it is locked before mutex_
  std::optional<SwitchLog> log;  // none: the target's security cannot be read
  Outcome repaired;
  WriteGate::Time next_repair;
  std::optional<std::int64_t> owed_release;  // of the hold with this revision

  // Under mutex_.
  bool was_asked = false;
  std::string objection;  // to a lease
  std::string trouble;
  WriteGate::Time unused_until;  // one lease after it had no topic
  std::string identity;
  bool has_topic = false, is_sealed = false, has_foreign_records = false;
  bool has_named_foreign_records = false;
  int news = 0, news_asked = 0, news_read = 0;  // changes of the other places' identities
  SwitchLog::Mark mark;
  WriteGate::Time marked, confirmed;
};

SharedSwitch::SharedSwitch(const ClusterSettings& running, const std::string& key,
                           network::IoThreads& threads, Learned learned)
    : name_(running.name), own_(running.switch_state), learned_(std::move(learned)) {
  own_.gate->need_lease();
  for (const SwitchTarget& target : running.targets) {
    Place& place = *places_.emplace_back(std::make_unique<Place>());
    place.target = target;
    place.is_upstream = target.servers == own_.servers;
    const auto security = read_upstream_security(leading_to(running, target));
    if (!security) {
      if (place.is_upstream) place.objection = security.error();
      continue;
    }
    place.has_login = static_cast<bool>((*security)->begin_login);
    place.cluster.emplace(threads, threads.shared_loop(0),
                          client::ClusterOptions{.bootstrap_servers = target.servers,
                                                 .client_id = "barnabas-proxy-switch",
                                                 .connect_timeout = WriteGate::kLease * 2,
                                                 .metadata_timeout = WriteGate::kLease,
                                                 .security = *security});
    place.log.emplace(*place.cluster, key);
  }
  for (const auto& place : places_) place->thread = std::jthread([this, &one = *place] { follow(one); });
  Place& upstream = place_of(own_.servers);
  upstream.renewer = std::jthread([this, &upstream] { renew(upstream); });
}

SharedSwitch::~SharedSwitch() {
  stop();
}

void SharedSwitch::stop() {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(is_stopped_, true)) return;
  }
  changed_.notify_all();
  for (const auto& place : places_) {
    if (place->cluster) place->cluster->stop();
    place->thread.join();
    if (place->is_upstream) place->renewer.join();
    const MutexLock turn(place->turn);  // a running change needs the I/O threads for its end
  }
}

void SharedSwitch::await_first_answers() {
  ReleasableLock lock(mutex_);
  changed_.wait_for(lock, WriteGate::kLease + kLookInterval, [this]() REQUIRES(mutex_) {
    return is_stopped_ || std::ranges::all_of(places_, &Place::was_asked);
  });
}

std::string SharedSwitch::problem() const {
  const MutexLock lock(mutex_);
  return problem_;
}

bool SharedSwitch::is_denial(const client::Error& error) {
  return error.kind == client::Error::Kind::kNotAuthenticated ||
         error.code == ErrorCode::kTopicAuthorizationFailed ||
         error.code == ErrorCode::kClusterAuthorizationFailed || error.code == ErrorCode::kPolicyViolation ||
         error.code == ErrorCode::kInvalidConfig || error.code == ErrorCode::kInvalidReplicationFactor ||
         error.code == ErrorCode::kInvalidTopicException ||
         error.kind == client::Error::Kind::kUnsupportedVersion;
}

SharedSwitch::Place& SharedSwitch::place_of(const std::vector<Address>& servers) const {
  return **std::ranges::find_if(places_, [&](const auto& one) { return one->target.servers == servers; });
}

void SharedSwitch::follow(Place& place) {
  for (;;) {
    {
      const MutexLock turn(place.turn);
      look(place);
    }
    ReleasableLock lock(mutex_);
    if (changed_.wait_for(lock, kLookInterval, [this]() REQUIRES(mutex_) { return is_stopped_; })) return;
  }
}

// While follow() waits for a slow or silent broker, overlapping questions to several brokers keep the lease.
void SharedSwitch::renew(Place& upstream) {
  const auto confirmed = std::make_shared<std::atomic<WriteGate::Time>>();
  WriteGate::Time asked;
  for (bool is_late = false;;) {
    SwitchLog::Mark mark;
    {
      ReleasableLock lock(mutex_);
      const auto pause = is_late ? kLookInterval / 5 : kLookInterval;
      if (changed_.wait_for(lock, pause, [this]() REQUIRES(mutex_) { return is_stopped_; })) return;
      const WriteGate::Time now = std::chrono::steady_clock::now();
      upstream.confirmed = *confirmed;
      publish();
      is_late = now > upstream.marked + kLookInterval * 2 && !upstream.mark.brokers.empty() &&
                !upstream.refuses_login && (!upstream.mark.end || now < upstream.marked + kLifeOfMark);
      if (!is_late || now < asked + kLookInterval) continue;
      mark = upstream.mark;
      asked = now;
    }
    upstream.log->confirm(mark, [confirmed, asked] { *confirmed = std::max(confirmed->load(), asked); });
  }
}

SharedSwitch::Outcome SharedSwitch::read(Place& place) {
  using Kind = client::Error::Kind;
  std::vector<SwitchLog::Relative> relatives;
  {
    const MutexLock lock(mutex_);
    if (is_stopped_) return unexpected(client::Error{Kind::kStopped, "the cluster was reloaded or stopped"});
    // A hold comes before the target has a topic.
    for (const auto& one : places_)
      if (one.get() != &place) relatives.push_back({one->target.servers, one->identity, !place.is_upstream});
    place.news_asked = place.news;
  }
  if (!place.log) return unexpected(client::Error{Kind::kCannotConnect, "its security cannot be read"});
  place.log->set_relatives(relatives);
  Outcome done = place.log->read();
  {
    const MutexLock lock(mutex_);
    place.has_topic = place.log->has_topic();
    if (std::exchange(place.identity, place.log->identity()) != place.log->identity()) {
      place.mark = {};  // a broker that is cut off would still confirm it
      for (const auto& one : places_)
        if (one.get() != &place) ++one->news;
      changed_.notify_all();
    }
  }
  if (done || done.error().kind == Kind::kNotAuthenticated) place.refuses_login = !done;
  if (done) return done;
  // Brokers that demand a login just close the connection.
  if (place.is_upstream && !place.has_login && !place.log->was_reached() && own_.gate->sees_logins)
    return unexpected(client::Error{Kind::kNotAuthenticated, "the proxy has no login of its own"});
  // Where the topic is known to exist, other instances may rely on it. A failed login may work for them.
  if (done.error().kind == Kind::kNotAuthenticated || (is_denial(done.error()) && place.log->last()))
    return unexpected(client::Error{Kind::kCannotConnect, concat(done.error())});
  return done;
}

SharedSwitch::Outcome SharedSwitch::write(Place& place, SwitchRecord record) {
  record.is_here = record.servers == place.target.servers;
  if (place.log->last()) record.family = place.log->last()->family;
  for (const auto& one : places_)
    for (const Address& server : one->target.servers)
      if (std::ranges::count(record.family, server) == 0) record.family.push_back(server);
  if (place.log->last()) record.relatives = place.log->last()->relatives;
  for (const auto& one : places_) {
    const MutexLock lock(mutex_);
    if (one.get() != &place && !one->identity.empty() &&
        std::ranges::count(record.relatives, one->identity) == 0)
      record.relatives.push_back(one->identity);
  }
  return place.log->write(std::move(record));
}

// The record of this generation in the place, or else what this instance knows.
SwitchRecord SharedSwitch::own_record(const Place& place) const {
  SwitchRecord record{.is_held = own_.gate->is_closed(),
                      .pauses_reads = own_.gate->pauses_reads,
                      .translation = own_.translation};
  if (const auto& last = place.log->last(); last && last->generation() == own_.generation()) record = *last;
  record.servers = own_.servers;
  return record;
}

// Also reports a later switch.
std::string SharedSwitch::objection_in(const Place& place, RecordStanding standing) {
  if (standing == RecordStanding::kContradicts)
    return concat("The record in ", place.target.name,
                  " names another target for the same switch. Force a switch to the right one.");
  if (standing != RecordStanding::kAhead) return {};
  SwitchRecord later = *place.log->last();
  if (later.is_here) later.servers = place.target.servers;
  const bool is_known = std::ranges::any_of(
      places_, [&later](const auto& one) { return share_a_server(one->target.servers, later.servers); });
  if (is_known) learned_(later);
  return concat("The cluster was switched to ", later.servers.front(),
                is_known ? "." : ", which targets lacks.");
}

WriteGate::Time SharedSwitch::lease_end() const {
  const Place& upstream = place_of(own_.servers);
  // A switch creates the topic in the targets before the seal, so targets without one give the lease, too.
  WriteGate::Time unused = WriteGate::Time::max();
  for (const auto& one : places_)
    if (!one->is_upstream) unused = std::min(unused, one->unused_until);
  // A record that seemed foreign may name a cluster whose id was not known yet.
  if (upstream.has_foreign_records && upstream.news_read != upstream.news) return unused;
  // Without any sign of a switch, an instance whose login fails acts alone, as one without a login does.
  if (upstream.refuses_login && !own_.translation && std::ranges::none_of(places_, &Place::has_topic))
    return std::chrono::steady_clock::now() + WriteGate::kLease;
  return std::max({unused, lease_end_, upstream.confirmed + WriteGate::kLease});
}

void SharedSwitch::publish() {
  const Place& upstream = place_of(own_.servers);
  const auto objector =
      std::ranges::find_if(places_, [](const auto& one) { return !one->objection.empty(); });
  if (objector != places_.end() || upstream.is_sealed)
    own_.gate->lease_until({});
  else if (std::ranges::all_of(places_, &Place::was_asked))
    own_.gate->lease_until(lease_end());
  const std::string& now = objector != places_.end() ? (*objector)->objection : upstream.trouble;
  if (std::exchange(problem_, now).empty() && !now.empty()) shared_switch_logger.warn(name_, ": ", now);
}

// Writes what the place lacks. Follows a read.
SharedSwitch::Outcome SharedSwitch::repair(Place& place) {
  using enum RecordStanding;
  const std::optional<SwitchRecord>& last = place.log->last();
  const RecordStanding standing = standing_of(last, own_, place.is_upstream);
  // A new instance begins at the origin. Targets that were never used get no record.
  const bool must_know =
      place.is_upstream ? own_.is_lasting() : own_.translation && (last || place.target.name == kOrigin);
  const bool owes = place.is_upstream && owes_hold_;
  if (owes || !last || last->revision != place.owed_release) place.owed_release.reset();
  if (standing == kBehind ? !must_know : standing != kAgrees || (!owes && !place.owed_release)) return {};
  // Without the ids of the other clusters, it would overwrite records that only seem foreign.
  bool has_news = false;
  {
    const auto is_known = [](const auto& one) { return one->was_asked || !one->identity.empty(); };
    ReleasableLock lock(mutex_);
    changed_.wait_for(lock, WriteGate::kLease, [&]() REQUIRES(mutex_) {
      return is_stopped_ || std::ranges::all_of(places_, is_known);
    });
    has_news = place.news != place.news_asked;
  }
  if (has_news && place.log->has_foreign_records()) {
    if (Outcome done = read(place); !done) return done;
    return repair(place);
  }
  if (const auto now = std::chrono::steady_clock::now(); now >= place.next_repair) {
    SwitchRecord record = own_record(place);
    record.is_held |= owes;
    if (place.owed_release) record.is_held = record.pauses_reads = false;
    place.repaired = write(place, record);
    if (!place.repaired && is_denial(place.repaired.error())) place.next_repair = now + kDeniedInterval;
  }
  if (place.repaired && owes) owes_hold_ = false;
  return place.repaired;
}

void SharedSwitch::look(Place& place) {
  using enum RecordStanding;
  WriteGate& gate = *own_.gate;
  const WriteGate::Time began = std::chrono::steady_clock::now();
  Outcome done = read(place);
  std::optional<std::string> objection;
  bool is_sealed = false;
  if (done) {
    done = repair(place);
    const std::optional<SwitchRecord>& last = place.log->last();
    const RecordStanding standing = standing_of(last, own_, place.is_upstream);
    objection = objection_in(place, standing);
    if (place.is_upstream) gate.set_switch_topic(place.log->topic_id());
    if (place.is_upstream && standing == kAgrees) {
      is_sealed = last->is_sealed;
      gate.pauses_reads = last->pauses_reads;
      if (const bool is_held = last->is_held || owes_hold_; is_held != gate.is_closed()) {
        gate.set_closed(is_held);
        learned_(*last);
      }
    }
  }
  const bool is_alone = !done && is_denial(done.error());
  const MutexLock lock(mutex_);
  if (is_stopped_) return;
  place.was_asked = true;
  if (done && !place.log->has_topic()) place.unused_until = began + WriteGate::kLease;
  if (objection) {
    place.objection = *objection;
    place.is_sealed = is_sealed;
    place.has_foreign_records = place.log->has_foreign_records();
    place.news_read = place.news_asked;
    place.mark = done && !is_sealed ? place.log->mark() : SwitchLog::Mark();
    place.marked = began;
  }
  if (place.is_upstream) {
    if ((done || is_alone) && !is_sealed) lease_end_ = began + WriteGate::kLease;
    // An instance that cannot read sees no seal, so a slow refusal need not interrupt its clients.
    if (is_alone && !objection) lease_end_ = began + kDeniedInterval;
    if (place.has_foreign_records && place.news_read == place.news &&
        std::ranges::all_of(places_, &Place::was_asked) &&
        !std::exchange(place.has_named_foreign_records, true))
      shared_switch_logger.warn(
          name_, ": ", kSwitchTopic, " in ", place.target.name,
          " has records with this name but with other targets, which this instance ignores. If they are of "
          "its "
          "own deployment, give it the same addresses and targets. Otherwise rename one of the clusters");
    place.trouble = is_sealed ? "An instance has begun a switch." : "";
    if (!done)
      place.trouble = concat(is_alone ? "This instance acts alone, because it cannot use " : "Cannot use ",
                             kSwitchTopic, " in ", place.target.name, ": ", done.error(), ".");
  }
  publish();
  changed_.notify_all();
}

SharedSwitch::Outcome SharedSwitch::change(FunctionRef<bool(SwitchRecord&)> edit) {
  Place& place = place_of(own_.servers);
  const MutexLock turn(place.turn);
  if (Outcome done = read(place); !done) return done;
  const RecordStanding standing = standing_of(place.log->last(), own_, true);
  const SwitchRecord before = own_record(place);
  SwitchRecord record = before;
  if (standing == RecordStanding::kAhead || !edit(record)) return overtaken();
  const bool is_same = record.is_held == before.is_held && record.pauses_reads == before.pauses_reads &&
                       record.is_sealed == before.is_sealed && record.translation == before.translation;
  // A repeated hold takes a revision, which voids the releases that other instances owe.
  const bool holds = (record.is_held || record.pauses_reads) && !record.is_sealed;
  Outcome done = is_same && !holds && standing == RecordStanding::kAgrees ? Outcome() : write(place, record);
  if (done) {
    owes_hold_ = false;
    place.owed_release.reset();
    look(place);
  }
  return done;
}

SharedSwitch::Outcome SharedSwitch::hold() {
  owes_hold_ = true;
  own_.gate->set_closed(true);
  return change([](SwitchRecord& record) { return record.is_held = true; });
}

SharedSwitch::Outcome SharedSwitch::pause_reads() {
  return change([this](SwitchRecord& record) {
    record.is_held |= owes_hold_;
    return record.pauses_reads = true;
  });
}

SharedSwitch::Outcome SharedSwitch::release() {
  bool is_recorded = false;
  Outcome done = change([&is_recorded](SwitchRecord& record) {
    is_recorded = record.revision > 0;
    record.is_held = record.pauses_reads = record.is_sealed = false;
    return true;
  });
  if (done || is_recorded) return done;
  if (!is_denial(done.error())) {
    Place& place = place_of(own_.servers);
    const MutexLock turn(place.turn);
    if (!done.error().may_pass() || !place.log) return done;
    const std::optional<SwitchRecord>& last = place.log->last();
    const bool is_known = owes_hold_ || (place.log->was_reached() && !place.log->has_topic());
    if (last ? last->is_sealed : !is_known) return done;
    if (last) place.owed_release = last->revision;
    owes_hold_ = false;
    own_.gate->set_closed(false);  // before the next repair can record it
  }
  owes_hold_ = false;
  return {};
}

SharedSwitch::Outcome SharedSwitch::prepare(const SwitchTarget& target) {
  Place& place = place_of(target.servers);
  // An instance that lacks this target must get no lease from the other ones.
  for (const auto& other : places_) {
    if (other->is_upstream || other.get() == &place) continue;
    if (const MutexLock lock(mutex_); other->identity.empty() || other->has_topic) continue;
    const MutexLock turn(other->turn);
    if (read(*other)) (void)other->log->try_writing();
  }
  const MutexLock turn(place.turn);
  if (Outcome done = read(place); !done) return done;
  if (standing_of(place.log->last(), own_, false) == RecordStanding::kForeign)
    return client::refusal(ErrorCode::kInvalidUpdateVersion, concat("another cluster with the name ", name_,
                                                                    " uses the target; rename this one"));
  return place.log->try_writing();
}

Result<std::int64_t, client::Error> SharedSwitch::seal() {
  std::int64_t revision = 0;
  const Outcome done = change([this, &revision](SwitchRecord& record) {
    const bool was_sealed = std::exchange(record.is_sealed, true);
    revision = was_sealed ? record.revision : place_of(own_.servers).log->next_revision();
    return record.is_held;
  });
  if (!done) return unexpected(done.error());
  return revision;
}

SharedSwitch::Outcome SharedSwitch::unseal(std::int64_t revision) {
  return change([revision](SwitchRecord& record) {
    record.is_sealed = false;
    return record.revision == revision;
  });
}

SharedSwitch::Outcome SharedSwitch::leave(std::int64_t revision, const SwitchRecord& next) {
  return change([&](SwitchRecord& record) { return std::exchange(record, next).revision == revision; });
}

SharedSwitch::Outcome SharedSwitch::force(const SwitchTarget& target, const SwitchRecord& next) {
  Place& place = place_of(target.servers);
  const MutexLock turn(place.turn);
  if (Outcome done = read(place); !done) return done;
  if (standing_of(place.log->last(), own_, false) == RecordStanding::kAhead) return overtaken();
  return write(place, next);
}

}  // namespace barnabas::proxy
