#include "controller/active_controller.h"

#include <algorithm>
#include <iterator>

#include "common/logging.h"
#include "controller/driver/fetch_answers.h"
#include "controller/features.h"
#include "controller/format.h"
#include "controller/image/image_records.h"
#include "controller/managers/cluster_view.h"
#include "controller/managers/registration_rules.h"
#include "controller/moved_nodes.h"
#include "controller/node_notes.h"
#include "records/batch_builder.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

const Logger controller_logger("controller.Controller");
const Logger nodes_logger("controller.Brokers");
constexpr std::size_t kMaxBatchBytes = 8 << 20;

ControllerRegistration own_registration(const ControllerConfig& config, Random& random) {
  ControllerRegistration registration;
  registration.id = config.node_id;
  registration.incarnation_id = Uuid::random(random);
  registration.endpoints = config.controller_endpoints;
  registration.features = supported_features();
  return registration;
}

// A PartitionChangeRecord raises an epoch only by one, so these records replace the partitions.
MetadataRecords raised_leader_epochs(const MetadataImage& image, std::int32_t least) {
  MetadataRecords records;
  if (least == 0) return records;
  image.for_each_topic([&](const auto& topic) {
    for (std::int32_t number = 0; number < topic->partition_count(); ++number) {
      const PartitionImage* partition = topic->partition(number);
      if (partition == nullptr || partition->leader_epoch >= least) continue;
      protocol::PartitionRecord record = to_record(topic->id, number, *partition);
      record.leader_epoch = least;
      ++record.partition_epoch;
      records.emplace_back(std::move(record));
    }
  });
  return records;
}

// Leaders that may lack records are marked as recovering.
std::int64_t count_unclean_elections(const MetadataRecords& records) {
  constexpr auto kRecovering = static_cast<std::int8_t>(LeaderRecoveryState::kRecovering);
  return std::ranges::count_if(records, [](const MetadataRecord& record) {
    const auto* change = std::get_if<protocol::PartitionChangeRecord>(&record);
    return change != nullptr && change->leader >= 0 && change->leader_recovery_state == kRecovering;
  });
}

bool concerns_unclean_elections(const MetadataRecord& record) {
  const auto* config = std::get_if<protocol::ConfigRecord>(&record);
  return config != nullptr && config->name == "unclean.leader.election.enable";
}

bool leads_partitions(const MetadataImage& image, std::int32_t broker) {
  bool leads = false;
  image.for_each_topic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (const auto& partition : topic->partitions) leads |= partition && partition->leader == broker;
  });
  return leads;
}

HeartbeatReply consent_to_stop() {
  HeartbeatReply reply;
  reply.may_shut_down = true;
  return reply;
}

bool all_among(const std::vector<Uuid>& directories, const std::vector<Uuid>& others) {
  return std::ranges::all_of(directories,
                             [&](const Uuid& id) { return std::ranges::find(others, id) != others.end(); });
}

}  // namespace

IsCordoned ActiveController::cordons(const ConfigSchema& schema) const {
  return [this, &schema](std::int32_t broker) {
    if (is_being_removed(*replica_.latest(), broker)) return true;
    return is_remote(broker) ? cordoned_.contains(broker) : !schema.takes_new_partitions();
  };
}

ActiveController::ActiveController(storage::LogEnvironment& environment, const Clock& clock, Random& random,
                                   const ConfigSchema& schema, const ControllerConfig& config)
    : clock_(clock),
      random_(random),
      config_(config),
      files_(environment.files),
      topics_(config_.settings, schema, random, cordons(schema)),
      configs_(schema),
      features_(config_.settings),
      brokers_(config_.settings, random, &log_elections_),
      in_sync_(config_.settings, &sick_),
      reassignments_(config_.settings, cordons(schema)),
      acls_(random),
      scram_(),
      tokens_(config_.settings.tokens, clock, random),
      sessions_(config_.settings.session_timeout_ms),
      registration_(own_registration(config_, random)),
      replica_(environment, clock, config_),
      is_cordoned_(cordons(schema)) {}

// A leadership can end within a call of the balancer, so on_stepped_down() must not destroy it.
balance::Balancer& ActiveController::balancer() {
  if (!balancer_ || balancer_epoch_ != quorum_.core().epoch()) {
    balancer_epoch_ = quorum_.core().epoch();
    balancer_ = std::make_unique<balance::Balancer>(balance::Balancer::Environment{
        config_, clock_, replica_, quorum_, voters_, brokers_,
        [this](MetadataRecords records) { return append(std::move(records)); }, is_cordoned_,
        [this](std::int32_t id) { return sick_.set_aside_for(id); }});
  }
  return *balancer_;
}

MetadataResult<void> ActiveController::start() {
  if (auto done = replica_.open(); !done) return done;
  last_balance_ms_ = clock_.monotonic_ms();
  const auto from = recover(replica_, files_, config_, quorum_.has_link());
  if (!from) return unexpected(from.error());
  enrollment_.start(from->voters);
  auto begun = quorum_.start(*from, random_);
  if (begun && quorum_.core().is_leader()) begun = write_first_records();
  if (!begun && quorum_.has_link() && !quorum_.failed()) quorum_.fail("Start", begun.error());
  return quorum_.waits_for_space() ? MetadataResult<void>() : begun;
}

void ActiveController::stop() {
  if (!quorum_.failed()) quorum_.resign();
  replica_.close();
}

std::string_view ActiveController::trouble() const {
  if (quorum_.failed())
    return "The metadata log could not be written: nothing can be created or changed until a restart.";
  if (quorum_.lacks_descriptors()) return "The process has too many open files to write the metadata log.";
  if (quorum_.waits_for_space()) return "The disk that holds the metadata log is full.";
  if (follower_.refuses_leader()) return "The metadata log of the active controller has another history.";
  return {};
}

void ActiveController::measure_quorum() {
  if (quorum_.leads()) last_led_ms_ = clock_.monotonic_ms();
  const QuorumCore& core = quorum_.core();
  const MutexLock lock(measurements_.mutex);
  measurements_.quorum = {core.state_name(),
                          core.leader_id(),
                          core.epoch(),
                          core.is_leader() ? config_.node_id : core.voted_id(),
                          core.high_watermark(),
                          replica_.end().offset,
                          follower_.fetched_records(),
                          std::max(last_led_ms_, follower_.current_at_ms()),
                          enrollment_.is_joining() && !core.is_voter()};
  if (!core.is_leader()) return;
  const std::int64_t now_ms = clock_.wall_ms();
  for (const ReplicaProgress& voter : core.describe(now_ms).voters)
    measurements_.quorum.silences_ms.emplace_back(voter.key.id, voter.last_fetch_ms < 0
                                                                    ? clock_.monotonic_ms() - elected_ms_
                                                                    : now_ms - voter.last_fetch_ms);
}

// --- the begin and the end of a leadership ---

MetadataResult<void> ActiveController::on_elected() {
  follower_.forget_refusal();
  elected_ms_ = last_balance_ms_ = clock_.monotonic_ms();
  return write_first_records();
}

void ActiveController::on_stepped_down() {
  sick_ = SickBrokers(config_.settings.sick_backoff_ms);
  sessions_ = BrokerSessions(config_.settings.session_timeout_ms);
  cordoned_.clear();
}

MetadataResult<MetadataRecords> ActiveController::bootstrap_records() const {
  const auto read = [this](std::string_view name,
                           MetadataRecords if_missing) -> MetadataResult<MetadataRecords> {
    const std::string path = storage::join_path(config_.metadata_directory, name);
    const auto bytes = storage::read_file(files_, path);
    if (!bytes && bytes.error().is_not_found()) return if_missing;
    if (!bytes) return error_of(ErrorKind::kIo, bytes.error());
    auto content = read_snapshot(*bytes);
    if (!content) return error_in(path, content.error());
    return std::move(content->records);
  };
  auto records = read("bootstrap.checkpoint", format_features());
  if (!records) return records;
  auto imported = read(kImportFile, {});
  if (!imported) return imported;
  std::ranges::move(*imported, std::back_inserter(*records));
  return records;
}

MetadataResult<void> ActiveController::write_first_records() {
  if (replica_.loader().in_transaction()) {
    protocol::AbortTransactionRecord abort;
    abort.reason = "Controller failover";
    if (ApiError error = append({abort}); !error.ok()) return error_of(ErrorKind::kRefused, error.message);
  }
  if (replica_.latest()->features().empty()) {
    auto bootstrap = bootstrap_records();
    if (!bootstrap) return unexpected(std::move(bootstrap.error()));
    // Checked before they are written: a cluster must not get feature levels that this version cannot read.
    ImageBuilder trial{MetadataImage()};
    for (const MetadataRecord& record : *bootstrap) {
      if (auto done = trial.apply(record); !done) return error_in("bootstrap.checkpoint", done.error());
    }
    const auto features = trial.build(0, 0, 0);
    if (auto done = check_features(*features); !done) return done;

    MetadataRecords first;
    const bool in_transaction = features->metadata_version() >= kLevelMetadataTransactions;
    if (in_transaction)
      first.emplace_back().emplace<protocol::BeginTransactionRecord>().name = "Bootstrap records";
    std::move(bootstrap->begin(), bootstrap->end(), std::back_inserter(first));
    // A directory that Apache Kafka has formatted begins as it would there.
    if (features->elr_enabled() && features->metadata_version() != kFormatMetadataVersion)
      first.emplace_back(cluster_min_isr_record(config_.settings.default_min_isr));
    if (in_transaction) first.emplace_back(protocol::EndTransactionRecord());
    if (ApiError error = append(std::move(first)); !error.ok())
      return error_of(ErrorKind::kRefused, error.message);
  }
  const bool is_moved =
      controller_has_moved(*replica_.latest(), config_.node_id, config_.controller_endpoints);
  if (replica_.latest()->metadata_version() >= kLevelControllerRegistration) {
    MetadataRecords nodes;
    if (is_moved) nodes = withdrawn_controllers(*replica_.latest(), config_.node_id, quorum_.addresses());
    nodes.emplace_back(to_record(registration_));
    if (ApiError error = append(std::move(nodes)); !error.ok())
      return error_of(ErrorKind::kRefused, error.message);
  }
  if (auto raised = raised_leader_epochs(*replica_.latest(), config_.settings.min_leader_epoch);
      !raised.empty()) {
    if (ApiError error = append(std::move(raised)); !error.ok())
      return error_of(ErrorKind::kRefused, error.message);
  }
  if (ApiError error = quorum_.commit(); !error.ok()) return error_of(ErrorKind::kRefused, error.message);
  // A metadata log that is lost later must not begin with these records again. The next start tries again.
  if (const std::string path = storage::join_path(config_.metadata_directory, kImportFile);
      storage::exists(files_, path))
    (void)files_.remove_file(path);
  begin_sessions();
  if (is_moved) sessions_.doubt_all();
  has_new_settings_ = true;
  controller_logger.info("Active controller of cluster ", config_.cluster_id, ", metadata up to offset ",
                         replica_.latest()->offset(), ", metadata.version ",
                         metadata_version_name(replica_.latest()->metadata_version()));
  return {};
}

// Changes nothing while a node does not support the level.
void ActiveController::name_voters() {
  UpdateFeaturesCommand command;
  FeatureUpdate& update = command.updates.emplace_back();
  update.name = "kraft.version";
  update.level = 1;
  update.type = FeatureUpgrade::kUpgrade;
  decide([&](const MetadataImage& image) { return features_.update(image, command); });
  quorum_.commit();
}

// Brokers that were unfenced before a restart of this process have a session's time to send a heartbeat.
void ActiveController::begin_sessions() {
  for (const auto& [id, broker] : replica_.latest()->brokers())
    if (is_remote(id) && !broker->fenced) sessions_.touch(id, -1, clock_.monotonic_ms());
}

// --- records ---

// The records of a decision are one batch, and so atomic. Only decisions above the batch limit are split:
// those for the partitions of a very large broker that starts or stops, where a crash in between is harmless.
ApiError ActiveController::append(MetadataRecords records) {
  const auto limit = static_cast<std::size_t>(config_.settings.max_records_per_batch);
  if (records.size() <= limit) return append_batch(records);
  for (std::size_t from = 0; from < records.size(); from += limit) {
    const std::size_t to = std::min(from + limit, records.size());
    const MetadataRecords part(std::make_move_iterator(records.begin() + static_cast<std::ptrdiff_t>(from)),
                               std::make_move_iterator(records.begin() + static_cast<std::ptrdiff_t>(to)));
    if (ApiError error = append_batch(part); !error.ok()) return error;
  }
  return {};
}

ApiError ActiveController::append_batch(const MetadataRecords& records) {
  if (records.empty()) return {};
  if (ApiError error = quorum_.unwritable(); !error.ok()) return error;
  std::int16_t level = replica_.latest()->metadata_version();
  for (const MetadataRecord& record : records) {
    // The first records of a cluster are encoded for the metadata.version that they set.
    const auto* feature = std::get_if<protocol::FeatureLevelRecord>(&record);
    if (level == 0 && feature && feature->name == kMetadataVersionFeature) level = feature->feature_level;
  }
  records::BatchOptions options;
  options.base_offset = replica_.end().offset;
  options.leader_epoch = quorum_.core().epoch();
  records::BatchBuilder builder(options);
  const std::int64_t now_ms = clock_.wall_ms();
  for (const MetadataRecord& record : records) {
    const auto value = encode_record(record, level);
    if (!value) return {ErrorCode::kInvalidRequest, value.error().message};
    builder.add(now_ms, std::nullopt, ByteView(*value));
  }
  const std::int32_t count = builder.count();
  const Buffer batch = builder.build();
  if (batch.size() > kMaxBatchBytes) {
    return {ErrorCode::kPolicyViolation, "The request makes more metadata than fits into one batch."};
  }
  // Replayed in memory first: records that the state machine rejects must never reach the log. The new image
  // is not visible yet.
  const BatchPosition position(options.base_offset + count - 1, quorum_.core().epoch(), now_ms);
  auto next = replica_.loader().prepare(records, position);
  if (!next) {
    measurements_.errors.add();
    controller_logger.error("Refused to write records that do not fit the metadata: ", next.error());
    return {ErrorCode::kUnknownServerError, "The change does not fit the metadata."};
  }
  if (ApiError error = quorum_.append(batch, std::move(*next)); !error.ok()) return error;
  measurements_.appended_records.add(count);
  measurements_.unclean_elections.add(count_unclean_elections(records));
  has_new_settings_ |= std::ranges::any_of(records, concerns_unclean_elections);
  return {};
}

MetadataResult<void> ActiveController::write_snapshot() {
  if (!quorum_.is_settled()) {
    return error_of(ErrorKind::kRefused, "a snapshot needs committed metadata");
  }
  return replica_.write_snapshot(quorum_.core().voters());
}

// --- other nodes ---

ActiveController::Decided<std::int64_t> ActiveController::register_broker(const BrokerDescription& broker) {
  const std::int64_t now_ms = clock_.monotonic_ms();
  // If the controller and a broker are both at new addresses, the others' addresses may be those of
  // originals. No replica or client may be sent there. Brokers that run get half a session to show it.
  if (const auto before = replica_.latest();
      before->broker(broker.id) != nullptr &&
      has_moved(before->broker(broker.id)->endpoints, broker.endpoints)) {
    const std::vector<std::int32_t> doubted = sessions_.doubted();
    const auto may_run = [&](std::int32_t id) {
      return id != config_.node_id &&
             sessions_.is_alive(id, now_ms + config_.settings.session_timeout_ms / 2);
    };
    if (std::ranges::any_of(doubted, may_run))
      return {unexpected(ApiError(ErrorCode::kDuplicateBrokerRegistration,
                                  "It has a new address, and waits for the heartbeats of the others.")),
              {}};
    for (const std::int32_t id : doubted)
      if (const BrokerRegistration* other = before->broker(id))
        if (ApiError error = fence_broker(id, other->epoch).second; !error.ok())
          return {unexpected(error), error};
  }
  const bool remote = is_remote(broker.id);
  const bool is_new = replica_.latest()->broker(broker.id) == nullptr;
  auto decided = decide([&](const MetadataImage& image) {
    if (remote) {
      // A node that ran alone stays unfenced after a clean stop.
      const bool has_stopped = !is_new && broker.id == config_.node_id &&
                               image.broker(broker.id)->epoch == broker.previous_broker_epoch;
      const bool is_alive = !has_stopped && sessions_.is_alive(broker.id, now_ms);
      if (ApiError error = check_registration(image, broker, is_alive); !error.ok())
        return Decision<ApiResult<std::int64_t>>{.records = {}, .reply = unexpected(std::move(error))};
    }
    return brokers_.register_broker(image, broker, next_offset());
  });
  if (remote && decided.first && decided.second.ok()) {
    sick_.forget(broker.id);
    sessions_.forget(broker.id);
    sessions_.touch(broker.id, -1, now_ms);
  }
  if (is_new && decided.first && decided.second.ok()) balancer().broker_added();
  return decided;
}

// A broker begins fenced, serves when it has read the metadata up to its own registration, and stops when
// others lead its partitions and know it.
ActiveController::Decided<HeartbeatReply> ActiveController::heartbeat(const BrokerHeartbeat& beat) {
  if (replica_.latest()->broker(beat.broker) == nullptr &&
      was_ever_removed(*replica_.latest(), beat.broker) && beat.wants_shutdown)
    return {consent_to_stop(), {}};
  if (ApiError stale = brokers_.check_epoch(*replica_.latest(), beat.broker, beat.epoch); !stale.ok())
    return {unexpected(std::move(stale)), {}};
  sessions_.touch(beat.broker, beat.metadata_offset, clock_.monotonic_ms());
  HeartbeatReply reply;
  reply.is_caught_up = beat.metadata_offset >= beat.epoch;
  const std::shared_ptr<const MetadataImage> before = replica_.latest();
  const BrokerRegistration& known = *before->broker(beat.broker);
  if (!beat.offline_directories.empty() && !all_among(known.directories, beat.offline_directories)) {
    std::vector<Uuid> online = known.directories;
    std::erase_if(online, [&](const Uuid& id) {
      return std::ranges::find(beat.offline_directories, id) != beat.offline_directories.end();
    });
    const auto changed = decide([&](const MetadataImage& image) {
      return brokers_.change_directories(image, beat.broker, beat.epoch, online);
    });
    if (!changed.second.ok()) return {reply, changed.second};
  }
  cordoned_.erase(beat.broker);
  if (!known.directories.empty() &&
      all_among(replica_.latest()->broker(beat.broker)->directories, beat.cordoned_directories))
    cordoned_.insert(beat.broker);
  const auto change = [&](auto decision) {
    return decide([&](const MetadataImage& image) {
             return (brokers_.*decision)(image, beat.broker, beat.epoch);
           })
        .second;
  };
  ApiError error;
  if (beat.wants_shutdown && !known.fenced && !beat.wants_fence) {
    if (!known.in_controlled_shutdown) {
      error = change(&BrokerManager::begin_shutdown);
      sessions_.begin_stop(beat.broker, next_offset() - 1);
    }
    const auto image = replica_.latest();
    const auto serves = [&](std::int32_t broker) { return image->broker_active(broker); };
    reply.may_shut_down = !leads_partitions(*image, beat.broker) &&
                          sessions_.stop_offset(beat.broker).value_or(0) <= sessions_.lowest_offset(serves);
  } else {
    reply.may_shut_down = beat.wants_shutdown;
  }
  if (reply.may_shut_down || beat.wants_fence) {
    if (error.ok() && !known.fenced) {
      nodes_logger.info("Broker ", beat.broker, reply.may_shut_down ? " stops" : " asks to be fenced");
      error = change(&BrokerManager::fence);
    }
    if (reply.may_shut_down && error.ok()) sessions_.forget(beat.broker);
  } else if (known.fenced && reply.is_caught_up) {
    nodes_logger.info("Broker ", beat.broker, " has caught up and serves from now on");
    error = change(&BrokerManager::unfence);
  }
  if (error.ok()) error = report_replicas(beat.broker, beat.replicas);
  if (error.ok()) {
    auto [verdict, failure] = report_vitals(beat.broker, beat.vitals);
    reply.health = verdict.value_or(HealthVerdict());
    error = std::move(failure);
  }
  const BrokerRegistration* after = replica_.latest()->broker(beat.broker);
  reply.is_fenced = after == nullptr || after->fenced;
  return {reply, error};
}

ApiError ActiveController::report_replicas(std::int32_t broker, const ReplicaReport& report) {
  if (replica_.latest()->broker(broker) == nullptr) return ApiError(ErrorCode::kBrokerIdNotRegistered);
  balancer().take_report(broker, report);
  MetadataRecords relieved = brokers_.relieve(*replica_.latest(), broker, report.full_directories);
  if (!relieved.empty())
    nodes_logger.warn("Broker ", broker, " has a full disk; ", relieved.size(),
                      " partitions go on without it");
  if (ApiError error = append(std::move(relieved)); !error.ok()) return error;
  return append(log_elections_.report(*replica_.latest(), broker, report.leaderless, clock_.monotonic_ms()));
}

ActiveController::Decided<HealthVerdict> ActiveController::report_vitals(std::int32_t broker,
                                                                         const Vitals& vitals) {
  if (!config_.settings.sets_sick_aside) return {HealthVerdict(), {}};
  const auto image = replica_.latest();
  std::vector<std::int32_t> active;
  for (const auto& [id, registration] : image->brokers())
    if (registration->active()) active.push_back(id);
  if (broker == config_.node_id && !image->broker(broker)) {
    is_sick_without_broker_ = sick_.judge_controller(vitals, active, clock_.monotonic_ms());
    return {HealthVerdict(), {}};
  }
  const bool was_aside = sick_.aside() == broker;
  const HealthVerdict verdict = sick_.report(broker, vitals, active, clock_.monotonic_ms());
  if (broker == config_.node_id) knows_own_sickness_ = !vitals.set_aside_for.empty();
  if (sick_.aside() != broker) {
    if (was_aside) nodes_logger.info("Broker ", broker, " has recovered, and is no longer set aside");
    return {verdict, {}};
  }
  if (!was_aside) nodes_logger.warn("Broker ", broker, " is set aside, because ", verdict.set_aside_for);
  return {verdict, append(brokers_.set_aside(*image, broker))};
}

// If no other voter could win, this node is elected again. It then resigns as soon as another has its log.
// The pause grows, because all voters may be sick.
void ActiveController::resign_if_sick() {
  constexpr std::int64_t kMinPauseMs = 5'000, kMaxPauseMs = 60'000;
  const bool is_sick = std::exchange(is_sick_without_broker_, false) || has_stuck_thread_ ||
                       (sick_.aside() == config_.node_id && knows_own_sickness_);
  const std::int64_t now_ms = clock_.monotonic_ms();
  if (!is_sick || !quorum_.leads() || !quorum_.core().is_established() || quorum_.is_only_voter() ||
      now_ms < next_resignation_ms_)
    return;
  if (now_ms > next_resignation_ms_ + kMaxPauseMs) resignation_pause_ms_ = 0;
  resignation_pause_ms_ = std::clamp(2 * resignation_pause_ms_, kMinPauseMs, kMaxPauseMs);
  next_resignation_ms_ = now_ms + resignation_pause_ms_;
  controller_logger.warn("The active controller resigns, because its node is sick");
  quorum_.react(quorum_.core().resign());
}

std::pair<ApiError, ApiError> ActiveController::fence_broker(std::int32_t broker, std::int64_t epoch) {
  auto decided = decide([&](const MetadataImage& image) { return brokers_.fence(image, broker, epoch); });
  if (decided.first.ok() && decided.second.ok()) sessions_.forget(broker);
  return decided;
}

ApiError ActiveController::register_controller(const ControllerRegistration& registration) {
  // A refusal would only make a removed node ask again.
  if (was_removed(*replica_.latest(), registration.id, quorum_.core().directory_of(registration.id)))
    return {};
  return append({to_record(registration)});
}

FetchedMetadata ActiveController::fetch(const MetadataFetch& fetch) {
  return answer_fetch(quorum_, replica_, fetch, clock_.wall_ms());
}

FetchedSnapshot ActiveController::fetch(const SnapshotFetch& fetch) {
  return answer_fetch(quorum_, replica_, fetch);
}

// --- periodic work ---

std::optional<std::int64_t> ActiveController::housekeep() {
  if (quorum_.waits_for_space()) quorum_.check_space();
  if (quorum_.waits_for_space()) return QuorumDriver::kCheckSpaceMs;
  if (quorum_.failed()) {
    // Brokers would go on asking this node, until the next leader fences them all.
    if (!quorum_.is_only_voter()) quorum_.resign();
    return std::nullopt;
  }
  if (!quorum_.has_link() && !quorum_.commit().ok()) return QuorumDriver::kCheckSpaceMs;
  std::optional<std::int64_t> wait;
  const auto until = [&wait, now = clock_.monotonic_ms()](std::int64_t due_ms) {
    const std::int64_t left = std::max<std::int64_t>(due_ms - now, 1);
    wait = std::min(wait.value_or(left), left);
  };
  if (quorum_.has_link() && !(quorum_.core().is_leader() && quorum_.is_only_voter())) {
    quorum_.core().hold_back(has_stuck_thread_ || quorum_.is_slow());
    quorum_.react(quorum_.core().tick(clock_.monotonic_ms()));
    resign_if_sick();
    follower_.fetch_from_leader();
    enrollment_.ask_to_vote(follower_.trusts_leader());
    if (quorum_.core().next_tick_ms() != INT64_MAX) until(quorum_.core().next_tick_ms());
    if (const auto due_ms = follower_.next_fetch_ms()) until(*due_ms);
  }
  if (!quorum_.leads()) balancer_.reset();
  if (replica_.is_snapshot_due() && quorum_.is_settled()) {
    // The quorum works without a snapshot.
    if (auto done = write_snapshot(); !done)
      controller_logger.error("Writing a metadata snapshot failed: ", done.error());
  }
  if (const auto due_ms = replica_.next_snapshot_ms()) until(*due_ms);
  if (!quorum_.leads()) return quorum_.waits_for_space() ? 1 : wait;
  if (voters_.needs_named_voters()) name_voters();
  voters_.keep_own_vote();
  arbitration_.inform_arbiter();
  // A session that has expired by now stays only if its fencing is refused.
  const std::int64_t fenced_until_ms = clock_.monotonic_ms();
  fence_silent_brokers();
  balance_leaders();
  elect_unclean_leaders();
  if (const auto due_ms = quorum_.leads() ? balancer().tick() : std::nullopt) until(*due_ms);
  if (const auto expiry = sessions_.next_expiry_ms()) {
    const std::int64_t next_watch_ms = clock_.monotonic_ms() + BrokerSessions::kWatchMs;
    until(*expiry > fenced_until_ms ? std::min(*expiry, next_watch_ms) : next_watch_ms);
    if (config_.settings.balance_after_ms > 0) until(last_balance_ms_ + config_.settings.balance_after_ms);
  }
  if (const auto left = remove_expired_tokens()) until(clock_.monotonic_ms() + *left);
  if (config_.no_op_after_ms > 0) {
    const auto due_ms = [this] {
      return std::max(replica_.last_append_ms(), elected_ms_) + config_.no_op_after_ms;
    };
    if (clock_.monotonic_ms() >= due_ms()) {
      append({protocol::NoOpRecord()});
      quorum_.commit();
    }
    until(due_ms());
  }
  if (!quorum_.has_link() && quorum_.unflushed_bytes() > 0) return QuorumDriver::kCheckSpaceMs;
  return quorum_.waits_for_space() ? 1 : wait;
}

void ActiveController::fence_silent_brokers() {
  const std::int64_t now_ms = clock_.monotonic_ms();
  sessions_.watch(now_ms);
  const std::vector<std::int32_t> silent = sessions_.expired(now_ms);
  for (const std::int32_t id : silent) {
    if (const BrokerRegistration* broker = replica_.latest()->broker(id); broker && !broker->fenced) {
      // After a refusal, as on a full disk, the session stays for the next attempt.
      if (!fence_broker(id, broker->epoch).second.ok()) continue;
      nodes_logger.warn("Fencing broker ", id, ": no heartbeat for ", config_.settings.session_timeout_ms,
                        " ms");
    }
    sessions_.forget(id);
  }
  if (!silent.empty()) quorum_.commit();
}

// A broker that returns leads nothing until then.
void ActiveController::balance_leaders() {
  const std::int64_t interval_ms = config_.settings.balance_after_ms;
  if (interval_ms <= 0 || !sessions_.next_expiry_ms()) return;
  if (clock_.monotonic_ms() < last_balance_ms_ + interval_ms) return;
  last_balance_ms_ = clock_.monotonic_ms();
  decide([this](const MetadataImage& image) { return brokers_.elect(image, {}); });
  quorum_.commit();
}

// Other events that can give a partition a leader, such as the return of a broker, elect it themselves.
void ActiveController::elect_unclean_leaders() {
  if (!has_new_settings_) return;
  has_new_settings_ = !append(brokers_.elect_where_unclean(*replica_.latest())).ok();
  quorum_.commit();
}

std::optional<std::int64_t> ActiveController::remove_expired_tokens() {
  if (config_.settings.tokens.secret.empty() || replica_.latest()->delegation_tokens().empty())
    return std::nullopt;
  const std::int64_t interval_ms = config_.settings.tokens.check_after_ms;
  const std::int64_t since_ms = clock_.monotonic_ms() - last_token_check_ms_;
  if (since_ms < interval_ms) return interval_ms - since_ms;
  last_token_check_ms_ = clock_.monotonic_ms();
  if (MetadataRecords expired = tokens_.remove_expired(*replica_.latest()); !expired.empty()) {
    nodes_logger.info("Deleting ", expired.size(), " expired delegation tokens");
    append(std::move(expired));
    quorum_.commit();
  }
  return interval_ms;
}

}  // namespace barnabas::controller
