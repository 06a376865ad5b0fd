#include "proxy/login/login_rules.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "proxy/login/properties_file.h"
#include "proxy/login/scram_users.h"
#include "security/settings.h"

namespace barnabas::proxy {
namespace {

const Logger login_rules_logger("proxy.Login");

constexpr std::chrono::seconds kBetweenLooks(5);  // as for certificates

std::string stamp_of(const std::string& file) {
  return file.empty() ? "" : concat(file_stamp(file), digest_of_settings(file));
}

// For a connection whose mechanism has been removed since it began.
class RemovedMechanism final : public security::SaslServer {
 public:
  Result<Step, Refusal> answer(ByteView) override {
    return unexpected(Refusal{"Authentication failed: the mechanism is no longer enabled",
                              "client_security no longer enables the mechanism"});
  }
  const std::string& user() const override { return user_; }

 private:
  const std::string user_;
};

// Only the users of enabled mechanisms count as used settings.
Result<ScramUsers, std::string> read_scram_users(const ListenerFile& file) {
  const std::string enabled = lower_case(security::setting_or(file.settings, "sasl.enabled.mechanisms"));
  const Properties all = file.settings.all();
  for (const auto& [key, value] : all)
    if (const auto end = key.find(".user."); key.starts_with("scram-sha-") && end != std::string::npos &&
                                             std::ranges::count(split(enabled, ','), key.substr(0, end)) > 0)
      file.settings.find(key);
  return scram_users_in(all);
}

}  // namespace

LoginRules::LoginRules(std::string cluster, std::string file, Read read, Scheduler& scheduler)
    : cluster_(std::move(cluster)), file_(std::move(file)), read_(std::move(read)), scheduler_(scheduler) {}

Result<std::shared_ptr<LoginRules>, std::string> LoginRules::open(std::string cluster, std::string file,
                                                                  Read read, Scheduler& scheduler) {
  const auto opened =
      std::make_shared<LoginRules>(std::move(cluster), std::move(file), std::move(read), scheduler);
  std::string stamp = stamp_of(opened->file_);
  auto rules = opened->read_();
  if (!rules) return unexpected(std::move(rules.error()));
  {
    const MutexLock lock(opened->mutex_);
    opened->use(std::move(*rules));
    opened->stamp_ = std::move(stamp);
  }
  if (!opened->file_.empty()) opened->watch();
  return opened;
}

ListenerLoginPtr LoginRules::current() const {
  const MutexLock lock(mutex_);
  return following_;
}

void LoginRules::use(ListenerLoginPtr rules) {
  security::ListenerLogin following = *rules;
  for (security::OfferedMechanism& mechanism : following.mechanisms) {
    mechanism.begin = [weak = weak_from_this(),
                       name = mechanism.name]() -> std::unique_ptr<security::SaslServer> {
      if (const auto self = weak.lock()) return self->begin(name);
      return std::make_unique<RemovedMechanism>();
    };
  }
  rules_ = std::move(rules);
  following_ = std::make_shared<const security::ListenerLogin>(std::move(following));
}

std::unique_ptr<security::SaslServer> LoginRules::begin(const std::string& mechanism) const {
  const MutexLock lock(mutex_);
  const auto found = std::ranges::find(rules_->mechanisms, mechanism, &security::OfferedMechanism::name);
  if (found == rules_->mechanisms.end()) return std::make_unique<RemovedMechanism>();
  return found->begin();
}

void LoginRules::watch() {
  scheduler_.after(kBetweenLooks, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->scheduler_.run_blocking(work::kLogins, [weak] {
      if (const auto same = weak.lock()) same->look();
    });
    self->watch();
  });
}

void LoginRules::look() {
  std::string stamp = stamp_of(file_);
  {
    const MutexLock lock(mutex_);
    if (stamp == stamp_) return;
    stamp_ = std::move(stamp);
  }
  auto rules = read_();
  std::string wrong = rules ? std::string() : std::move(rules.error());
  const MutexLock lock(mutex_);
  if (rules && (*rules)->mechanisms.empty() != rules_->mechanisms.empty())
    wrong = "SASL begins or ends only with a reload or a restart";
  if (!wrong.empty()) {
    login_rules_logger.warn("Clients of ", cluster_, " still log in by the previous settings: ", wrong);
    return;
  }
  use(std::move(*rules));
  login_rules_logger.info("Clients of ", cluster_, " log in by the new settings in ", file_);
}

Result<ListenerLoginPtr, std::string> read_login_rules(const std::string& name, const std::string& file,
                                                       const Clock& clock, Scheduler& scheduler) {
  const auto listener = ListenerFile::read(file);
  if (!listener) return unexpected(listener.error());
  auto scram_users = read_scram_users(*listener);
  if (!scram_users) return unexpected(concat(file, ": ", scram_users.error()));
  const auto find_keys = [users = std::make_shared<const ScramUsers>(std::move(*scram_users))](
                             security::ScramHash hash,
                             const std::string& user) -> std::optional<security::ScramKeys> {
    const auto found = users->find({hash, user});
    return found == users->end() ? std::nullopt : std::optional(found->second);
  };
  const auto contexts = security::jaas_contexts_of_environment();
  if (!contexts) return unexpected(contexts.error());
  const security::SettingLookup settings = listener->lookup();
  const auto protocol = listener->has_sasl() ? security::Protocol::kSaslPlaintext : security::Protocol::kSsl;
  auto login =
      security::read_listener_login(name, protocol, settings, *contexts,
                                    {.clock = clock, .scheduler = scheduler, .find_scram_keys = find_keys});
  if (!login) return unexpected(listener->settings.resolved().hide(concat(file, ": ", login.error())));
  if (auto reviewed = listener->review(); !reviewed) return unexpected(std::move(reviewed.error()));
  return login;
}

}  // namespace barnabas::proxy
