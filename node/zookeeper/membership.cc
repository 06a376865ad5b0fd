#include "node/zookeeper/membership.h"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>

#include "client/listens.h"
#include "client/zookeeper/acl_nodes.h"
#include "common/logging.h"
#include "common/random.h"
#include "common/settings/file_reader.h"
#include "common/strings/joined.h"
#include "common/strings/text.h"
#include "common/uuid.h"
#include "node/log_directories.h"
#include "node/zookeeper/kafka_import.h"
#include "node/zookeeper/security_changes.h"
#include "node/zookeeper/twin_broker.h"

namespace barnabas::node {

namespace zookeeper = client::zookeeper;
using std::chrono::milliseconds;
using Kind = Founding::Outcome::Kind;

namespace {

const Logger membership_logger("apps.Stack");

constexpr milliseconds kBetweenLooks{50};
constexpr std::string_view kStartWaits = "The start waits. ";
// A member that knows its controller from an earlier start needs ZooKeeper only if the controller has moved.
constexpr milliseconds kTimeForKnown{2'000};
constexpr milliseconds kBetweenUpdates{1'000};

std::string orphans_text(const Founding::Outcome& outcome) {
  std::vector<std::int32_t> ids;
  for (const Founding::Member& member : outcome.members) ids.push_back(member.node_id);
  return concat(
      "Broker ", outcome.founder.node_id, " has founded cluster ", outcome.founder.cluster_id,
      " and kept its metadata, but its log directories are empty, while these brokers still have data "
      "of that cluster: ",
      joined(ids, ", "),
      ". Restore its volume; or, for a new cluster, empty theirs, too, or delete /barnabas in ZooKeeper");
}

std::string failed_request_text(const zookeeper::Error& error) {
  if (error.kind == zookeeper::Error::Kind::kMalformed) return error.message;
  return concat("A request to ZooKeeper has failed: ", error.message,
                ". Check ZooKeeper's log, zookeeper.connect and this broker's login at ZooKeeper");
}

}  // namespace

ZooKeeperMembership::ZooKeeperMembership(ZooKeeperSettings settings, std::int32_t node_id,
                                         std::string host_name)
    : settings_(std::move(settings)),
      node_id_(node_id),
      host_name_(std::move(host_name)),
      session_(settings_, [this] { security_.note_stand_in(); }) {}

Result<void, std::string> ZooKeeperMembership::choose_role(broker::ConfigTexts& texts) {
  directories_ = log_directory_paths(texts);
  if (auto restored = restore_identities(directories_); !restored) return restored;
  if (const HeldData old = held_data(texts); old.needs_import) {
    if (settings_.lowest_id) node_id_ = old.node_id.value_or(node_id_);
    if (auto imported = KafkaImport(session_, settings_, node_id_).run(texts, old, host_name_); !imported)
      return imported;
  }
  const HeldData held = held_data(texts);
  settings_.is_replicated |= has_replicated_mark(directories_.front());
  if (held.is_imported) texts.erase("barnabas.cluster.id");  // Kafka had its id from ZooKeeper
  memory_ = concat(directories_.front(), "/barnabas.founder");
  bound_address_ = plain_address(texts, host_name_);
  broker::ConfigTexts of_founder = texts;
  auto controller = make_founder(of_founder, host_name_);
  if (!controller) return unexpected(std::move(controller.error()));
  self_ = {held.cluster_id, node_id_, std::move(*controller)};
  const bool needs_cluster = held.kind != HeldData::Kind::kMetadata;
  if (needs_cluster) {
    std::string& wanted = of_founder["barnabas.cluster.id"];
    if (!held.cluster_id.empty()) wanted = held.cluster_id;
    if (wanted.empty()) wanted = Uuid::random(*system_random()).to_string();
    self_.cluster_id = wanted;
  }
  session_.open();
  arbiter_.use(session_.shared_client());
  if (held.node_id && session_.connects_at_once())
    if (auto checked = check_no_twin(session_.nodes(), {held.cluster_id, *held.node_id, {}},
                                     advertised_addresses(texts, host_name_), settings_.session_timeout);
        !checked)
      return checked;
  std::string obstacle;
  const bool is_new = has_never_joined(held);
  if (is_new)
    obstacle = session_.wait_until_empty(kStartWaits, [this] { return look_before_founding(); });
  else if (!needs_cluster && settings_.has_met_other_cluster)
    obstacle = session_.wait_until_empty(kStartWaits, [this] { return look_for_other_cluster(); });
  if (!obstacle.empty()) return unexpected(std::move(obstacle));
  const bool is_alone = is_new && session_.has_stand_in();
  if (is_alone)
    membership_logger.info("ZooKeeper's service only answers health checks, so this broker is alone");
  if (settings_.lowest_id) {
    node_id_ = held.node_id.value_or(node_id_);
    if (!is_alone)
      if (auto chosen = choose_id(held); !chosen) return chosen;
    self_.node_id = node_id_;
    for (const char* key : {"broker.id", "node.id"}) texts[key] = of_founder[key] = concat(node_id_);
  }
  if (needs_cluster && !is_alone)
    if (auto found = wait_for_founder(held); !found) return found;
  if (session_.is_second_at_stand_in() && held.kind == HeldData::Kind::kNothing)
    return unexpected(concat("The server at ", settings_.ensemble.to_string(),
                             " only answers health checks, and another host needs ZooKeeper, too. Keep the "
                             "image that ZooKeeper's service had"));
  if (!needs_cluster && settings_.is_replicated && !self_.cluster_id.empty()) claim_early();
  if (started_as_ == Role::kFounder || settings_.is_replicated) {
    texts = std::move(of_founder);
    // The cluster survives the loss of any broker, so all of them are controllers.
    if (settings_.is_replicated) share_control(texts, controllers_);
  } else {
    make_member(texts, founder_.controller);
  }
  protect_folders();
  security_.follow(texts, &session_.nodes(), settings_.start_timeout);
  if (started_as_ == Role::kMember) {
    membership_logger.info("Broker ", node_id_, " joins cluster ", founder_.cluster_id, ", which broker ",
                           founder_.node_id, " has founded, at ", founder_.controller.to_string());
  }
  return {};
}

// A directory that was only formatted has a cluster id, too.
bool ZooKeeperMembership::has_never_joined(const HeldData& held) const {
  return held.kind == HeldData::Kind::kNothing && (held.cluster_id.empty() || !path_exists(memory_));
}

// Only ZooKeeper knows whether the stack has a cluster, and two clusters with data cannot be merged.
std::string ZooKeeperMembership::look_before_founding() {
  if (!session_.connects_at_once())
    return session_.has_stand_in() && !settings_.is_replicated ? "" : explain_silence();
  const auto has_founder = Founding(session_.nodes()).has_founder();
  if (!has_founder) return failed_request_text(has_founder.error());
  if (*has_founder) return {};
  const auto topics = topics_of_kafka(session_.nodes());
  if (!topics) return failed_request_text(topics.error());
  if (topics->empty()) return {};
  return concat("ZooKeeper has topics of Apache Kafka, such as ", topics->back(), " (", topics->size(),
                " in all), but the log directories of this broker are empty. To import them, mount Kafka's "
                "volume at log.dirs, or start a broker that has one. For a new cluster, give ZooKeeper an "
                "empty volume, too, or add a chroot to zookeeper.connect");
}

// The other cluster gives way to its rival if it has no data.
std::string ZooKeeperMembership::look_for_other_cluster() {
  if (!session_.connects_at_once()) return explain_silence();
  const auto outcome = decide({});
  if (!outcome) return failed_request_text(outcome.error());
  const std::string conflict = conflict_in(*outcome, true);
  if (conflict.empty()) return {};
  (void)Founding(session_.nodes()).note_rival(self_);  // a failure is repeated with the next look
  return conflict +
         ". Stop all brokers, rename the log directories of the cluster that you do not need, and delete "
         "/barnabas in ZooKeeper. To keep both clusters, give each a chroot in zookeeper.connect";
}

std::string ZooKeeperMembership::conflict_in(const Founding::Outcome& outcome, bool controls) const {
  // Two sole controllers are two clusters, also with one cluster id.
  const bool is_same =
      outcome.founder.cluster_id == self_.cluster_id && (!controls || settings_.is_replicated);
  if (outcome.kind != Kind::kOrphans && (outcome.kind != Kind::kJoins || is_same)) return {};
  return concat("Broker ", node_id_, " belongs to cluster ", self_.cluster_id, ", but broker ",
                outcome.founder.node_id, " has founded cluster ", outcome.founder.cluster_id,
                " for this ZooKeeper");
}

// After ZooKeeper has lost its data, a broker with a new directory would otherwise keep a cluster of its own.
void ZooKeeperMembership::claim_early() {
  early_claim_.emplace(work::kZooKeeperReads, [this, founding = Founding(session_.nodes()), self = self_,
                                               pause = milliseconds(50)]() mutable {
    const auto outcome = founding.decide(self, {.replaces_lost = false});
    // A failure is repeated with the next read.
    if (outcome && outcome->kind == Kind::kJoins && outcome->founder.cluster_id != self.cluster_id)
      (void)founding.note_rival(self);
    if (outcome) pause = kBetweenUpdates;
    early_claim_->within(pause);
  });
  early_claim_->within({});
}

// Without replication, the founder keeps the default id, as a broker without ZooKeeper does.
Result<void, std::string> ZooKeeperMembership::choose_id(const HeldData& held) {
  if (held.node_id || held.kind != HeldData::Kind::kNothing) return {};
  if (!settings_.is_replicated && session_.connects_at_once())
    if (const auto outcome = decide({}); outcome && outcome->kind != Kind::kJoins) return {};
  const auto deadline = std::chrono::steady_clock::now() + settings_.start_timeout;
  node_id_ = -1;
  std::string refusal;
  do {
    if (session_.is_connected()) {
      const auto taken = Founding(session_.nodes()).take_id(*settings_.lowest_id);
      if (taken) {
        node_id_ = *taken;
        membership_logger.info("No broker.id is set, so this broker takes ", node_id_, " from ZooKeeper");
        return {};
      }
      refusal = concat("ZooKeeper gives this broker no id: ", taken.error().message, ". Set broker.id");
    }
    std::this_thread::sleep_for(kBetweenLooks);
  } while (std::chrono::steady_clock::now() < deadline);
  return unexpected(refusal.empty() ? explain_silence() : refusal);
}

Result<void, std::string> ZooKeeperMembership::wait_for_founder(const HeldData& held) {
  using Clock = std::chrono::steady_clock;
  const auto known =
      held.cluster_id.empty() ? std::nullopt : parse_founder(read_file_bytes(memory_).value_or(""));
  auto began = Clock::now();  // to wait for ZooKeeper, then for a founder
  bool had_connection = false;
  std::string open;
  while (true) {
    if (session_.is_connected()) {
      if (!std::exchange(had_connection, true)) began = Clock::now();
      open = look_for_founder(held);
      if (open.empty()) return {};
    }
    const auto waited = Clock::now() - began;
    if (known && waited >= (had_connection ? settings_.connection_timeout : kTimeForKnown)) {
      membership_logger.info(
          "The controller is expected where it was before, since ZooKeeper does not name it");
      founder_ = *known;
      controllers_ = {known->controller};
      started_as_ = Role::kMember;
      return {};
    }
    if (!had_connection && waited >= settings_.start_timeout) return unexpected(explain_silence());
    if (had_connection && waited >= settings_.connection_timeout)
      return unexpected(concat("The brokers of this stack find no cluster in ZooKeeper at ",
                               settings_.ensemble.to_string(), ": ", open));
    std::this_thread::sleep_for(kBetweenLooks);
  }
}

std::string ZooKeeperMembership::look_for_founder(const HeldData& held) {
  const Founding founding(session_.nodes());
  const bool is_new = held.cluster_id.empty();
  const auto has_replicas = session_.nodes().exists(kReplicatedPath);
  if (!has_replicas) return failed_request_text(has_replicas.error());
  if (*has_replicas && !settings_.is_replicated) {
    if (const auto marked = write_replicated_mark(directories_.front()); !marked) return marked.error();
    settings_.is_replicated = true;
  }
  // Tells the founder, which may have lost its data, that nothing here depends on them.
  if (is_new && !has_noted_) has_noted_ = founding.note_member({node_id_, {}}, "").has_value();
  const bool may_found = is_new || (has_never_joined(held) && !settings_.is_replicated &&
                                    !settings_.expects_others && !settings_.has_met_other_cluster);
  auto outcome = decide({.may_found = may_found});
  if (!outcome) return failed_request_text(outcome.error());
  // A broker that knows the cluster's id finds its own entry also after it has lost the metadata.
  if (outcome->kind == Kind::kFounds) {
    auto members = founding.others_of(self_, node_id_);
    if (!members) return failed_request_text(members.error());
    if (!members->empty() || held.kind == HeldData::Kind::kRecords)
      *outcome = {Kind::kOrphans, self_, std::move(*members)};
  }
  started_as_ = outcome->kind == Kind::kFounds ? Role::kFounder : Role::kMember;
  founder_ = outcome->founder;
  controllers_.clear();
  if (outcome->kind == Kind::kJoins && founder_.controller.port != 0)
    controllers_.push_back(founder_.controller);
  for (const Founding::Member& member : outcome->members)
    if (member.controller) controllers_.push_back(*member.controller);
  switch (outcome->kind) {
    case Kind::kFounds:
      return {};
    case Kind::kOpen:
      return "no broker has published that it has founded the cluster. Start the broker that has the "
             "metadata, and give all brokers the same zookeeper.connect";
    case Kind::kOrphans:
      // The other controllers have the metadata, unless they have lost theirs, too, and wait for a founder.
      if (settings_.is_replicated && std::ranges::any_of(controllers_, client::listens)) return {};
      return orphans_text(*outcome);
    case Kind::kJoins:
      break;
  }
  if (!is_new && founder_.cluster_id != held.cluster_id)
    return concat("the log directories belong to cluster ", held.cluster_id, ", but broker ",
                  founder_.node_id, " has founded cluster ", founder_.cluster_id,
                  ". Check zookeeper.connect and this broker's volume");
  return controllers_.empty() ? concat("broker ", founder_.node_id,
                                       " has founded the cluster, but has not started yet. Start that broker")
                              : std::string();
}

std::string ZooKeeperMembership::explain_silence() const {
  return concat("ZooKeeper at ", settings_.ensemble.to_string(), " does not answer",
                session_.failure_suffix(),
                ". Only it knows the other brokers and their cluster. Start ZooKeeper; or remove "
                "zookeeper.connect for a broker on its own");
}

std::string ZooKeeperMembership::advice() const {
  if (started_as_ == Role::kFounder) return {};
  return concat(". According to ZooKeeper, broker ", founder_.node_id, " has founded the cluster, at ",
                founder_.controller.to_string(),
                ". If that broker is gone for good, delete /barnabas in ZooKeeper");
}

void ZooKeeperMembership::publish(Running running) {
  if (const auto copied = copy_identities(directories_); !copied)
    membership_logger.warn("Cannot copy meta.properties: ", copied.error());
  running_ = std::make_unique<Running>(std::move(running));
  self_.cluster_id = running_->cluster_id;
  if (running_->controller_port != 0) self_.controller.port = running_->controller_port;
  publication_ = std::make_unique<Publication>(session_.nodes(), clock_, node_id_, bound_address_);
  publisher_ = std::thread([this] { keep_published(); });
}

void ZooKeeperMembership::keep_published() {
  if (early_claim_) early_claim_->stop();
  bool is_done = false;
  while (const auto news = session_.wait_for_news(kBetweenUpdates)) {
    if (*news == ZooKeeperSession::News::kNewSession) {
      publication_->begin_session();
      has_protected_ = false;  // ZooKeeper may have lost its data
    }
    if (*news != ZooKeeperSession::News::kNone) is_done = false;
    const auto image = running_->metadata.get();
    if (is_done && image == published_) continue;
    is_done = publish_once();
    if (is_done) published_ = image;
  }
}

// Below a node that does not exist yet, everybody could create users and ACLs.
bool ZooKeeperMembership::protect_folders() {
  if (!settings_.access.protects_nodes || has_protected_) return true;
  std::vector<std::string> folders = zookeeper::acl_folders();
  folders.emplace_back(kUsersRoot);
  has_protected_ = std::ranges::all_of(folders, [this](const std::string& path) {
    return session_.nodes().exists(path) == true || zookeeper::put_node(session_.nodes(), path, "");
  });
  return has_protected_;
}

bool ZooKeeperMembership::publish_once() {
  const bool is_protected = protect_folders();
  const Founding founding(session_.nodes());
  const bool controls = running_->controller_port != 0;
  const bool may_give_way =
      (started_as_ == Role::kFounder || published_as_ == Role::kFounder) && !running_->is_used();
  if (published_as_ == Role::kFounder && may_give_way && !founding.give_way(self_)) return false;
  const auto outcome = decide({.may_found = controls, .replaces_lost = published_as_ != Role::kFounder});
  if (!outcome) return false;
  if (const std::string conflict = conflict_in(*outcome, controls); !conflict.empty()) {
    running_->found_other_cluster(conflict);
    return false;
  }
  published_as_ = outcome->kind == Kind::kFounds ? Role::kFounder : Role::kMember;
  if (started_as_ == Role::kMember && outcome->kind == Kind::kJoins) {
    if (outcome->founder != founder_ && outcome->founder.controller.port != 0)
      running_->controller_moved(outcome->founder.controller);
    founder_ = outcome->founder;
    std::ofstream(memory_, std::ios::trunc) << json_of(founder_);
  }
  if (has_replicated_mark(directories_.front()) && session_.nodes().exists(kReplicatedPath) != true &&
      !zookeeper::put_node(session_.nodes(), kReplicatedPath, ""))
    return false;
  Founding::Member self{node_id_, {}};
  if (controls) self.controller = self_.controller;
  if (!founding.note_member(self, self_.cluster_id)) return false;
  const auto image = running_->metadata.get();
  return publication_->update(image, image->controller_id() == node_id_) && !may_give_way && is_protected;
}

void ZooKeeperMembership::withdraw() {
  arbiter_.use(nullptr);
  session_.close();
  if (publisher_.joinable()) publisher_.join();
  if (early_claim_) early_claim_->stop();
  security_.stop();
  session_.release();
}

}  // namespace barnabas::node
