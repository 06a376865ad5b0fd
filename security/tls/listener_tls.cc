#include "security/tls/listener_tls.h"

#include <sys/stat.h>

#include <chrono>

#include "common/logging.h"
#include "common/text.h"

namespace barnabas::security {
namespace {

const Logger logger("security.Tls");

constexpr std::chrono::seconds kBetweenLooks(5);  // at the files

// Differs whenever the settings or their files have changed. Has passwords: for comparisons only.
std::string stamp_of(const TlsSettings& settings) {
  std::string stamp = concat(settings.key_password, "\n", static_cast<int>(settings.client_auth), "\n");
  for (const auto* list : {&settings.protocols, &settings.ciphers})
    for (const std::string& item : *list) stamp += concat(item, "\n");
  for (const StoreSettings* store : {&settings.own, &settings.trusted}) {
    stamp += concat(store->location, "\n", store->type, "\n", store->password, "\n", store->certificates,
                    "\n", store->key, "\n");
    struct stat file{};
    if (store->location.empty() || ::stat(store->location.c_str(), &file) != 0) continue;
    stamp +=
        concat(file.st_ino, " ", file.st_size, " ", file.st_mtim.tv_sec, " ", file.st_mtim.tv_nsec, "\n");
  }
  return stamp;
}

}  // namespace

ListenerTls::ListenerTls(std::string listener, ReadSettings settings, AllowedChanges allowed,
                         Scheduler& scheduler)
    : listener_(std::move(listener)),
      settings_(std::move(settings)),
      allowed_(allowed),
      scheduler_(scheduler) {}

Result<std::shared_ptr<ListenerTls>, std::string> ListenerTls::open(std::string listener,
                                                                    ReadSettings settings,
                                                                    AllowedChanges allowed,
                                                                    Scheduler& scheduler) {
  const auto opened =
      std::make_shared<ListenerTls>(std::move(listener), std::move(settings), allowed, scheduler);
  const auto read = opened->settings_();
  if (!read) return unexpected(read.error());
  std::string stamp = stamp_of(*read);
  auto context = TlsContext::for_server(*read);
  if (!context) return unexpected(std::move(context.error()));
  {
    const MutexLock lock(opened->mutex_);
    opened->context_ = std::move(*context);
    opened->stamp_ = std::move(stamp);
  }
  opened->watch();
  return opened;
}

std::shared_ptr<const TlsContext> ListenerTls::current() const {
  const MutexLock lock(mutex_);
  return context_;
}

std::string ListenerTls::objection(const Result<TlsSettings, std::string>& wanted) const {
  if (!wanted) return wanted.error();
  const auto context = TlsContext::for_server(*wanted);
  if (!context) return context.error();
  return (*context)->conflict_with(*current(), allowed_);
}

network::TransportFactory ListenerTls::transports() {
  return [self = shared_from_this()](int socket) { return self->current()->accept(socket); };
}

// A program that replaces a certificate may write the key and the chain one after the other. Between the two
// they do not match, and the next look finds both.
void ListenerTls::reload(const TlsSettings& settings) {
  auto context = TlsContext::for_server(settings);
  std::string wrong = context ? std::string() : context.error();
  if (context) wrong = (*context)->conflict_with(*current(), allowed_);
  if (!wrong.empty()) {
    logger.warn("Listener ", listener_,
                " keeps its certificate, because the new one cannot be used: ", wrong);
    return;
  }
  const MutexLock lock(mutex_);
  context_ = std::move(*context);
  logger.info("Listener ", listener_, " uses its new certificate and settings");
}

void ListenerTls::look() {
  const auto settings = settings_();
  if (!settings) {
    logger.warn("Listener ", listener_, " keeps its TLS settings: ", settings.error());
    return;
  }
  {
    const MutexLock lock(mutex_);
    if (std::string now = stamp_of(*settings); now == stamp_)
      return;
    else
      stamp_ = std::move(now);
  }
  reload(*settings);
}

void ListenerTls::look_soon() {
  scheduler_.run_blocking([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->look();
  });
}

void ListenerTls::watch() {
  scheduler_.after(kBetweenLooks, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->look_soon();
    self->watch();
  });
}

}  // namespace barnabas::security
