#include "proxy/login/login_rules.h"

#include <chrono>
#include <utility>

#include "common/file_reader.h"
#include "common/logging.h"
#include "common/text.h"
#include "proxy/login/properties_file.h"
#include "proxy/login/scram_users.h"
#include "security/settings.h"

namespace barnabas::proxy {
namespace {

const Logger login_rules_logger("proxy.Login");

constexpr std::chrono::seconds kBetweenLooks(5);  // as for certificates

}  // namespace

LoginRules::LoginRules(std::string cluster, std::string file, Read read, Scheduler& scheduler)
    : cluster_(std::move(cluster)), file_(std::move(file)), read_(std::move(read)), scheduler_(scheduler) {}

Result<std::shared_ptr<LoginRules>, std::string> LoginRules::open(std::string cluster, std::string file,
                                                                  Read read, Scheduler& scheduler) {
  const auto opened =
      std::make_shared<LoginRules>(std::move(cluster), std::move(file), std::move(read), scheduler);
  std::string stamp = file_stamp(opened->file_);
  auto rules = opened->read_();
  if (!rules) return unexpected(std::move(rules.error()));
  {
    const MutexLock lock(opened->mutex_);
    opened->rules_ = std::move(*rules);
    opened->stamp_ = std::move(stamp);
  }
  if (!opened->file_.empty()) opened->watch();
  return opened;
}

ListenerLoginPtr LoginRules::current() const {
  const MutexLock lock(mutex_);
  return rules_;
}

void LoginRules::watch() {
  scheduler_.after(kBetweenLooks, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->scheduler_.run_blocking([weak] {
      if (const auto same = weak.lock()) same->look();
    });
    self->watch();
  });
}

void LoginRules::look() {
  std::string stamp = file_stamp(file_);
  {
    const MutexLock lock(mutex_);
    if (stamp == stamp_) return;
    stamp_ = std::move(stamp);
  }
  auto rules = read_();
  std::string wrong = rules ? std::string() : std::move(rules.error());
  const MutexLock lock(mutex_);
  if (rules && (*rules)->mechanisms.empty() != rules_->mechanisms.empty())
    wrong = "SASL begins or ends only with a restart";
  if (!wrong.empty()) {
    login_rules_logger.warn("Clients of ", cluster_, " still log in by the previous settings: ", wrong);
    return;
  }
  rules_ = std::move(*rules);
  login_rules_logger.info("Clients of ", cluster_, " log in by the new settings in ", file_);
}

Result<ListenerLoginPtr, std::string> read_login_rules(const std::string& name, const std::string& file,
                                                       const Clock& clock, Scheduler& scheduler) {
  const auto properties = read_properties(file);
  if (!properties) return unexpected(properties.error());
  auto scram_users = scram_users_in(*properties);
  if (!scram_users) return unexpected(concat(file, ": ", scram_users.error()));
  const auto find_keys = [users = std::make_shared<const ScramUsers>(std::move(*scram_users))](
                             security::ScramHash hash,
                             const std::string& user) -> std::optional<security::ScramKeys> {
    const auto found = users->find({hash, user});
    return found == users->end() ? std::nullopt : std::optional(found->second);
  };
  const auto contexts = security::jaas_contexts_of_environment();
  if (!contexts) return unexpected(contexts.error());
  const security::SettingLookup settings = listener_settings_in(*properties);
  const auto protocol =
      settings("sasl.enabled.mechanisms") ? security::Protocol::kSaslPlaintext : security::Protocol::kSsl;
  auto login =
      security::read_listener_login(name, protocol, settings, *contexts,
                                    {.clock = clock, .scheduler = scheduler, .find_scram_keys = find_keys});
  if (!login) return unexpected(concat(file, ": ", login.error()));
  return login;
}

}  // namespace barnabas::proxy
