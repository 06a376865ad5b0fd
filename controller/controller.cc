#include "controller/controller.h"

#include <atomic>
#include <deque>
#include <thread>
#include <utility>

#include "common/mutex.h"
#include "controller/active_controller.h"
#include "controller/managers/client_quotas.h"
#include "controller/refusals.h"
#include "controller/waiting_replies.h"

namespace barnabas::controller {

using protocol::ErrorCode;

namespace {

// Commits without waiting for more commands once this many bytes are uncommitted.
constexpr std::int64_t kCommitBytes = 4 << 20;
constexpr std::int64_t kCheckSizesMs = 50;

// The reply to a refused command that has no items.
template <class Reply>
Reply plain_refusal(const ApiError& error) {
  if constexpr (std::is_same_v<Reply, ApiError>)
    return error;
  else
    return unexpected(error);
}

}  // namespace

// Owns the command queue and the thread.
class Controller::Worker {
 public:
  Worker(storage::LogEnvironment& environment, const Clock& clock, Random& random, const ConfigSchema& schema,
         ControllerConfig config)
      : clock_(clock), active_(environment, clock, random, schema, config) {}
  ~Worker() { stop(); }

  MetadataResult<void> start(Publisher publisher) {
    publisher_ = std::move(publisher);
    if (auto done = active_.start(); !done) {
      active_.stop();
      return done;
    }
    stored_image_ = active_.replica().take_stored_image();
    publish(true);
    {
      const MutexLock lock(mutex_);
      accepting_ = true;
    }
    is_active_ = active_.quorum().leads();
    active_.measure_quorum();
    thread_ = std::thread([this] { run(); });
    return {};
  }

  bool has_caught_up() const { return has_caught_up_; }
  std::shared_ptr<const MetadataImage> take_stored_image() { return std::exchange(stored_image_, nullptr); }

  void stop() {
    {
      const MutexLock lock(mutex_);
      accepting_ = false;
    }
    wake_.notify_one();
    if (!thread_.joinable()) return;
    thread_.join();
    active_.stop();
  }

  void connect(QuorumLink& link) {
    active_.quorum().connect(link, [this](std::move_only_function<void()> task) {
      post([task = std::move(task)](bool stopped) mutable {
        if (!stopped) task();
      });
    });
  }
  bool is_active() const { return is_active_; }

  std::shared_ptr<const MetadataImage> image() const { return image_.load(); }
  std::string_view trouble() const { return active_.trouble(); }
  void set_stuck_thread(bool is_stuck) { active_.set_stuck_thread(is_stuck); }
  const ControllerMeasurements& measurements() const { return active_.measurements(); }

  // Queues `decide(const ActiveController&, image)` and passes its reply to `done` after the commit. On
  // failure the reply is `refuse(error)`.
  template <class Reply, class Decide, class Refuse = Reply (*)(const ApiError&)>
  void submit(Decide decide, Done<Reply> done, Refuse refuse = plain_refusal<Reply>) {
    act<Reply>(
        [decide = std::move(decide)](ActiveController& active) mutable {
          return active.serve(
              [&](const MetadataImage& image) { return decide(std::as_const(active), image); });
        },
        std::move(done), refuse);
  }

  // The same for `change(ActiveController&)`, which returns the reply and the error of its records.
  template <class Reply, class Change, class Refuse = Reply (*)(const ApiError&)>
  void act(Change change, Done<Reply> done, Refuse refuse = plain_refusal<Reply>) {
    Task task = [this, change = std::move(change), refuse, done = std::move(done)](bool stopped) mutable {
      if (stopped || !active_.quorum().leads()) return done(refuse(ApiError(ErrorCode::kNotController)));
      auto [decided, error] = change(active_);
      auto send = [reply = error.ok() ? Reply(std::move(decided)) : Reply(refuse(error)), refuse,
                   done = std::move(done)](const ApiError& failure) mutable {
        done(failure.ok() ? std::move(reply) : Reply(refuse(failure)));
      };
      replies_.add(std::move(send));
    };
    post(std::move(task));
  }

  // Submits the call of a manager's method with the image and `arguments`.
  template <class Reply>
  void decide(Done<Reply> done, auto manager, auto method, auto... arguments) {
    submit(
        [manager, method, ... arguments = std::move(arguments)](const auto& active, const auto& image) {
          return ((active.*manager)().*method)(image, arguments...);
        },
        std::move(done));
  }

  // The same for a command whose refusal names each of its items.
  template <class Reply, class Command>
  void decide_items(Done<Reply> done, auto manager, auto method, Command command) {
    const auto shared = std::make_shared<const Command>(std::move(command));
    submit(
        [=](const auto& active, const auto& image) { return ((active.*manager)().*method)(image, *shared); },
        std::move(done), [shared](const ApiError& error) { return refusal(*shared, error); });
  }

  // Queues a query, which can change the state of the quorum. After stop() the reply is a default value.
  template <class Reply, class Act>
  void run_on_quorum(Act act, Done<Reply> done) {
    post([this, act = std::move(act), done = std::move(done)](bool stopped) mutable {
      done(stopped ? Reply() : act(active_));
    });
  }

  // Passes the result of `ask(Balancer&)` to `done` after the commit.
  template <class Reply, class Ask>
  void ask_balancer(std::optional<balance::ChangeCommand> command, Ask ask, Done<Reply> done) {
    auto next = [this, ask = std::move(ask), done = std::move(done)]() mutable {
      act<Reply>(
          [asking = std::move(ask)](ActiveController& active) {
            return active.serve([&](const MetadataImage&) {
              return Decision<Reply>{.records = {}, .reply = asking(active.balancer())};
            });
          },
          std::move(done));
    };
    post([this, command = std::move(command), next = std::move(next)](bool stopped) mutable {
      const bool needs_sizes = !command || command->change < balance::Change::kCancel;
      if (stopped || !needs_sizes || !active_.quorum().leads()) return next();
      active_.balancer().ask_for_sizes();
      balancer_calls_.push_back({std::move(command), std::move(next)});
    });
  }

  // The new voter must say first which versions it supports.
  void add_voter(Voter voter, bool waits, Done<ApiError> done) {
    post([this, voter = std::move(voter), waits, done = std::move(done)](bool stopped) mutable {
      ApiError error =
          stopped ? ApiError(ErrorCode::kNotController) : active_.voters().check_new_voter(voter.key);
      if (!error.ok()) return done(std::move(error));
      active_.voters().ask_for_versions(voter, [this, voter, waits, done = std::move(done)](
                                                   std::optional<VersionRange> versions) mutable {
        if (!versions)
          return done({ErrorCode::kRequestTimedOut, "The new voter does not answer at its first endpoint."});
        voter.kraft_version = *versions;
        if (!waits) return done(active_.voters().add_voter(voter));
        act<ApiError>(
            [voter = std::move(voter)](ActiveController& active) {
              return std::pair(ApiError(), active.voters().add_voter(voter));
            },
            std::move(done));
      });
    });
  }

  void fetch(MetadataFetch wanted, Done<FetchedMetadata> done) {
    post([this, wanted = std::move(wanted), done = std::move(done)](bool stopped) mutable {
      if (stopped) return done(FetchedMetadata());
      fetches_.push_back({std::move(wanted), clock_.monotonic_ms(), std::move(done)});
    });
  }

 private:
  struct WaitingFetch {
    MetadataFetch wanted;
    std::int64_t since_ms;
    Done<FetchedMetadata> done;

    std::int64_t until_ms() const { return since_ms + wanted.wait_ms; }
  };
  struct BalancerCall {
    std::optional<balance::ChangeCommand> command;
    std::move_only_function<void()> resume;
  };
  using Task = std::move_only_function<void(bool stopped)>;
  struct Queued {
    Task task;
    std::int64_t since_ns;
  };

  void post(Task task) {
    {
      const MutexLock lock(mutex_);
      if (accepting_) {
        tasks_.push_back({std::move(task), clock_.monotonic_ns()});
        wake_.notify_one();
        return;
      }
    }
    task(true);
  }

  void run() {
    std::optional<std::int64_t> wait_ms = active_.housekeep();
    while (true) {
      std::deque<Queued> tasks;
      {
        ReleasableLock lock(mutex_);
        const auto ready = [this]() REQUIRES(mutex_) { return !tasks_.empty() || !accepting_; };
        if (wait_ms) {
          wake_.wait_for(lock, std::chrono::milliseconds(*wait_ms), ready);
        } else {
          wake_.wait(lock, ready);
        }
        if (tasks_.empty() && !accepting_) break;
        tasks.swap(tasks_);
      }
      active_.quorum().wake();
      for (Queued& queued : tasks) {
        const std::int64_t begun_ns = clock_.monotonic_ns();
        queued.task(false);
        ControllerMeasurements& measured = active_.measurements();
        measured.queue_time.record((begun_ns - queued.since_ns) / 1000);
        measured.processing_time.record((clock_.monotonic_ns() - begun_ns) / 1000);
        if (active_.quorum().unflushed_bytes() >= kCommitBytes) finish();
      }
      finish();
      wait_ms = active_.housekeep();
      settle({});
      while (answer_fetches()) settle({});
      resume_balancer_calls();
      if (!balancer_calls_.empty()) wait_ms = std::min(wait_ms.value_or(kCheckSizesMs), kCheckSizesMs);
      is_active_ = active_.quorum().leads();
      active_.measure_quorum();
      for (const WaitingFetch& fetch : fetches_) {
        const std::int64_t left = std::max<std::int64_t>(fetch.until_ms() - clock_.monotonic_ms(), 1);
        wait_ms = std::min(wait_ms.value_or(left), left);
      }
    }
    for (WaitingFetch& fetch : std::exchange(fetches_, {})) fetch.done(FetchedMetadata());
    for (BalancerCall& call : std::exchange(balancer_calls_, {})) call.resume();
    replies_.settle(ApiError(ErrorCode::kNotController));
  }

  void resume_balancer_calls() {
    for (BalancerCall& call : std::exchange(balancer_calls_, {})) {
      if (active_.quorum().leads() && (active_.balancer().awaits_sizes() ||
                                       (call.command && active_.balancer().awaits_plan(*call.command))))
        balancer_calls_.push_back(std::move(call));
      else
        call.resume();
    }
  }

  // Answers the fetches that have waited long enough, or that something new can be shown to. True if they
  // have committed records.
  bool answer_fetches() {
    const std::int64_t committed = active_.quorum().core().high_watermark();
    for (WaitingFetch& fetch : std::exchange(fetches_, {})) {
      FetchedMetadata shown = active_.fetch(fetch.wanted);
      const bool waits = shown.error == ErrorCode::kNone && !shown.snapshot && !shown.diverging &&
                         shown.records.empty() && shown.high_watermark <= fetch.wanted.high_watermark;
      if (waits && clock_.monotonic_ms() < fetch.until_ms()) {
        fetches_.push_back(std::move(fetch));
      } else {
        fetch.done(std::move(shown));
      }
    }
    return active_.quorum().core().high_watermark() > committed;
  }

  // One fsync for all pending commands, then the new image is published, then the replies are sent.
  void finish() { settle(active_.quorum().commit()); }

  // Publishes what is committed and sends the replies that waited for it. After a failure, none is committed.
  void settle(const ApiError& failure) {
    if (failure.ok()) publish(false);
    replies_.settle(failure);
  }

  void publish(bool first) {
    auto image = active_.image();
    const auto shown = image_.load();
    const bool has_caught_up = active_.quorum().has_caught_up() && !has_caught_up_.exchange(true);
    if (!first && !has_caught_up && shown == image) return;
    image_.store(image);
    ImageChanges changes = active_.replica().take_changes();
    if (!publisher_ || (!first && !has_caught_up && changes.empty())) return;
    publisher_(std::move(image), first ? all_of(*image_.load()) : changes);
  }

  const Clock& clock_;
  ActiveController active_;  // the thread's, once it runs
  Publisher publisher_;
  WaitingReplies replies_{active_};
  std::atomic<bool> is_active_ = false;
  std::atomic<bool> has_caught_up_ = false;
  std::shared_ptr<const MetadataImage> stored_image_;
  std::vector<WaitingFetch> fetches_;
  std::vector<BalancerCall> balancer_calls_;
  std::atomic<std::shared_ptr<const MetadataImage>> image_{std::make_shared<const MetadataImage>()};
  Mutex mutex_;
  Condition wake_;
  std::deque<Queued> tasks_ GUARDED_BY(mutex_);
  bool accepting_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

Controller::Controller(storage::LogEnvironment& environment, const Clock& clock, Random& random,
                       const ConfigSchema& schema, ControllerConfig config)
    : worker_(std::make_unique<Worker>(environment, clock, random, schema, std::move(config))) {}

Controller::~Controller() = default;

MetadataResult<void> Controller::start(Publisher publisher) {
  return worker_->start(std::move(publisher));
}

bool Controller::has_caught_up() const {
  return worker_->has_caught_up();
}

std::shared_ptr<const MetadataImage> Controller::take_stored_image() {
  return worker_->take_stored_image();
}

void Controller::stop() {
  worker_->stop();
}

void Controller::connect(QuorumLink& link) {
  worker_->connect(link);
}

bool Controller::is_active() const {
  return worker_->is_active();
}

std::shared_ptr<const MetadataImage> Controller::image() const {
  return worker_->image();
}

std::string_view Controller::trouble() const {
  return worker_->trouble();
}

const ControllerMeasurements& Controller::measurements() const {
  return worker_->measurements();
}

void Controller::register_broker(BrokerDescription broker, Done<ApiResult<std::int64_t>> done) {
  worker_->act(
      [broker = std::move(broker)](ActiveController& active) { return active.register_broker(broker); },
      std::move(done));
}

void Controller::heartbeat(BrokerHeartbeat beat, Done<ApiResult<HeartbeatReply>> done) {
  worker_->act([beat = std::move(beat)](ActiveController& active) { return active.heartbeat(beat); },
               std::move(done));
}

void Controller::report_vitals(std::int32_t broker, Vitals vitals, Done<ApiResult<HealthVerdict>> done) {
  worker_->act([broker, vitals = std::move(vitals)](
                   ActiveController& active) { return active.report_vitals(broker, vitals); },
               std::move(done));
}

void Controller::set_stuck_thread(bool is_stuck) {
  worker_->set_stuck_thread(is_stuck);
}

void Controller::report_replicas(std::int32_t broker, ReplicaReport report) {
  worker_->act<ApiError>(
      [broker, report = std::move(report)](ActiveController& active) {
        return std::pair(ApiError(), active.report_replicas(broker, report));
      },
      [](const ApiError&) {});
}

void Controller::alter_partitions(std::int32_t broker, std::int64_t broker_epoch,
                                  std::vector<AlterPartition> partitions,
                                  Done<ApiResult<std::vector<AlteredPartition>>> done) {
  using Reply = ApiResult<std::vector<AlteredPartition>>;
  worker_->submit(
      [=, partitions = std::move(partitions)](const ActiveController& active, const MetadataImage& image) {
        if (ApiError stale = active.brokers().check_epoch(image, broker, broker_epoch); !stale.ok())
          return Decision<Reply>{.records = {}, .reply = unexpected(std::move(stale))};
        auto altered = active.in_sync().alter(image, broker, partitions);
        return Decision<Reply>{.records = std::move(altered.records), .reply = std::move(altered.reply)};
      },
      std::move(done));
}

void Controller::fetch_metadata(MetadataFetch fetch, Done<FetchedMetadata> done) {
  worker_->fetch(std::move(fetch), std::move(done));
}

void Controller::fetch_snapshot(SnapshotFetch fetch, Done<FetchedSnapshot> done) {
  worker_->run_on_quorum([fetch](ActiveController& active) { return active.fetch(fetch); }, std::move(done));
}

void Controller::vote(VoteRequest request, Done<VoteAnswer> done) {
  worker_->run_on_quorum([request](ActiveController& active) { return active.quorum().vote(request); },
                         std::move(done));
}

void Controller::note_leader(LeaderNotice leader, Done<LeaderNotice> done) {
  worker_->run_on_quorum([leader](ActiveController& active) { return active.quorum().note_leader(leader); },
                         std::move(done));
}

void Controller::note_resignation(LeaderNotice leader, std::vector<ReplicaKey> successors) {
  worker_->run_on_quorum<LeaderNotice>(
      [leader, successors = std::move(successors)](ActiveController& active) {
        active.quorum().note_resignation(leader, successors);
        return leader;
      },
      [](const LeaderNotice&) {});
}

void Controller::register_controller(ControllerRegistration registration, Done<ApiError> done) {
  worker_->act(
      [registration = std::move(registration)](ActiveController& active) {
        return std::pair(ApiError(), active.register_controller(registration));
      },
      std::move(done));
}

void Controller::add_voter(Voter voter, bool waits, Done<ApiError> done) {
  worker_->add_voter(std::move(voter), waits, std::move(done));
}

void Controller::remove_voter(ReplicaKey voter, Done<ApiError> done) {
  worker_->act(
      [voter](ActiveController& active) {
        return std::pair(ApiError(), active.voters().remove_voter(voter));
      },
      std::move(done));
}

void Controller::update_voter(std::int32_t leader_epoch, Voter voter, Done<ApiError> done) {
  worker_->run_on_quorum(
      [leader_epoch, voter = std::move(voter)](ActiveController& active) {
        return active.voters().update_voter(leader_epoch, voter);
      },
      std::move(done));
}

void Controller::fence_broker(std::int32_t broker, std::int64_t broker_epoch, Done<ApiError> done) {
  worker_->act([=](ActiveController& active) { return active.fence_broker(broker, broker_epoch); },
               std::move(done));
}

void Controller::unfence_broker(std::int32_t broker, std::int64_t broker_epoch, Done<ApiError> done) {
  worker_->decide(std::move(done), &ActiveController::brokers, &BrokerManager::unfence, broker, broker_epoch);
}

void Controller::begin_controlled_shutdown(std::int32_t broker, std::int64_t broker_epoch,
                                           Done<ApiError> done) {
  worker_->decide(std::move(done), &ActiveController::brokers, &BrokerManager::begin_shutdown, broker,
                  broker_epoch);
}

void Controller::unregister_broker(std::int32_t broker, Done<ApiError> done) {
  worker_->decide(std::move(done), &ActiveController::brokers, &BrokerManager::unregister, broker);
}

void Controller::unregister_controller(std::int32_t id, Done<ApiError> done) {
  worker_->submit(
      [=](const auto& active, const auto& image) { return controller_removal(image, id, active.node_id()); },
      std::move(done));
}

void Controller::change_directories(std::int32_t broker, std::int64_t broker_epoch, std::vector<Uuid> online,
                                    Done<ApiError> done) {
  worker_->decide(std::move(done), &ActiveController::brokers, &BrokerManager::change_directories, broker,
                  broker_epoch, std::move(online));
}

void Controller::assign_directories(std::int32_t broker, std::int64_t broker_epoch,
                                    std::vector<ReplicaDirectory> replicas, Done<ApiError> done) {
  worker_->decide(std::move(done), &ActiveController::brokers, &BrokerManager::assign_directories, broker,
                  broker_epoch, std::move(replicas));
}

void Controller::create_topics(CreateTopicsCommand command, Done<std::vector<CreatedTopic>> done) {
  worker_->decide_items(std::move(done), &ActiveController::topics, &TopicManager::create,
                        std::move(command));
}

void Controller::delete_topics(std::vector<DeletedTopic> topics, Done<std::vector<DeletedTopic>> done) {
  worker_->decide_items(std::move(done), &ActiveController::topics, &TopicManager::remove, std::move(topics));
}

void Controller::create_partitions(CreatePartitionsCommand command, Done<std::vector<NamedResult>> done) {
  worker_->decide_items(std::move(done), &ActiveController::topics, &TopicManager::grow, std::move(command));
}

void Controller::elect_leaders(ElectLeadersCommand command, Done<std::vector<ElectedPartition>> done) {
  worker_->decide_items(std::move(done), &ActiveController::brokers, &BrokerManager::elect,
                        std::move(command));
}

void Controller::reassign_partitions(ReassignPartitionsCommand command,
                                     Done<std::vector<ReassignedPartition>> done) {
  worker_->decide_items(std::move(done), &ActiveController::reassignments, &ReassignmentManager::alter,
                        std::move(command));
}

void Controller::change_nodes(balance::ChangeCommand command, Done<ApiResult<balance::ChangeReply>> done) {
  auto ask = [command](balance::Balancer& balancer) { return balancer.change(command); };
  worker_->ask_balancer(std::move(command), std::move(ask), std::move(done));
}

void Controller::describe_nodes(Done<ApiResult<balance::ClusterStatus>> done) {
  worker_->ask_balancer(
      std::nullopt, [](balance::Balancer& balancer) { return balancer.status(); }, std::move(done));
}

void Controller::alter_configs(AlterConfigsCommand command, Done<std::vector<AlteredResource>> done) {
  worker_->decide_items(std::move(done), &ActiveController::configs, &ConfigManager::alter,
                        std::move(command));
}

void Controller::create_acls(std::vector<AclEntry> entries, Done<std::vector<ApiError>> done) {
  worker_->decide_items(std::move(done), &ActiveController::acls, &AclManager::create, std::move(entries));
}

void Controller::delete_acls(std::vector<AclFilter> filters, Done<std::vector<DeletedAcls>> done) {
  worker_->decide_items(std::move(done), &ActiveController::acls, &AclManager::remove, std::move(filters));
}

void Controller::alter_scram_credentials(AlterScramCommand command, Done<std::vector<NamedResult>> done) {
  worker_->decide_items(std::move(done), &ActiveController::scram, &ScramManager::alter, std::move(command));
}

void Controller::write(std::function<MetadataRecords(const MetadataImage&)> decide, Done<ApiError> done) {
  worker_->submit(
      [decide = std::move(decide)](const ActiveController&, const MetadataImage& image) {
        return Decision<ApiError>{.records = decide(image), .reply = {}};
      },
      std::move(done));
}

void Controller::create_token(CreateTokenCommand command, Done<ApiResult<NewToken>> done) {
  worker_->decide(std::move(done), &ActiveController::tokens, &DelegationTokenManager::create,
                  std::move(command));
}

void Controller::renew_token(ChangeTokenCommand command, Done<ApiResult<std::int64_t>> done) {
  worker_->decide(std::move(done), &ActiveController::tokens, &DelegationTokenManager::renew,
                  std::move(command));
}

void Controller::expire_token(ChangeTokenCommand command, Done<ApiResult<std::int64_t>> done) {
  worker_->decide(std::move(done), &ActiveController::tokens, &DelegationTokenManager::expire,
                  std::move(command));
}

void Controller::alter_client_quotas(AlterQuotasCommand command, Done<std::vector<ApiError>> done) {
  auto shared = std::make_shared<const AlterQuotasCommand>(std::move(command));
  worker_->submit([shared](const ActiveController&,
                           const MetadataImage& image) { return ClientQuotaManager().alter(image, *shared); },
                  std::move(done), [shared](const ApiError& error) { return refusal(*shared, error); });
}

void Controller::update_features(UpdateFeaturesCommand command,
                                 Done<ApiResult<std::vector<NamedResult>>> done) {
  worker_->decide(std::move(done), &ActiveController::features, &FeatureManager::update, std::move(command));
}

void Controller::allocate_producer_ids(std::int32_t broker, std::int64_t broker_epoch,
                                       Done<ApiResult<ProducerIdBlock>> done) {
  worker_->decide(std::move(done), &ActiveController::brokers, &BrokerManager::allocate_producer_ids, broker,
                  broker_epoch);
}

void Controller::describe_quorum(Done<QuorumDescription> done) {
  worker_->run_on_quorum([](const ActiveController& active) { return active.quorum().describe(); },
                         std::move(done));
}

}  // namespace barnabas::controller
