#include "security/tls/renewed_tls.h"

#include <utility>

#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/strings/text.h"
#include "security/tls/java_trust.h"

namespace barnabas::security {
namespace {

const Logger tls_logger("security.Tls");

constexpr std::chrono::seconds kBetweenLooks(5), kBetweenLooksOfClients(1);

// Differs whenever the settings or their files have changed. Has passwords: for comparisons only.
std::string stamp_of(const TlsSettings& settings) {
  std::string stamp = concat(settings.key_password, "\n", static_cast<int>(settings.client_auth), "\n");
  for (const auto* list : {&settings.protocols, &settings.ciphers})
    for (const std::string& item : *list) stamp += concat(item, "\n");
  for (const StoreSettings* store : {&settings.own, &settings.trusted, &settings.also_trusted})
    stamp += concat(store->location, "\n", store->type, "\n", store->password, "\n", store->certificates,
                    "\n", store->key, "\n", file_stamp(store->location), "\n");
  return stamp;
}

}  // namespace

RenewedTls::RenewedTls(std::string owner, ReadSettings settings, Scheduler* scheduler)
    : owner_(std::move(owner)), settings_(std::move(settings)), scheduler_(scheduler) {}

RenewedTls::Opened RenewedTls::for_server(std::string_view listener, ReadSettings settings,
                                          Scheduler& scheduler) {
  auto opened = open(concat("Listener ", listener), std::move(settings), &scheduler);
  if (opened) (*opened)->watch();
  return opened;
}

RenewedTls::Opened RenewedTls::for_client(ReadSettings settings) {
  return open("TLS to other servers", std::move(settings), nullptr);
}

RenewedTls::Opened RenewedTls::open(std::string owner, ReadSettings settings, Scheduler* scheduler) {
  const auto opened = std::make_shared<RenewedTls>(std::move(owner), std::move(settings), scheduler);
  const auto read = opened->settings_();
  if (!read) return unexpected(read.error());
  opened->allowed_ = read->allowed_changes;
  {
    const MutexLock lock(opened->mutex_);
    opened->stamp_ = stamp_of(*read);
  }
  auto context = opened->load(*read);
  if (!context) return unexpected(std::move(context.error()));
  opened->adopt(std::move(*context));
  return opened;
}

Result<std::shared_ptr<const TlsContext>, std::string> RenewedTls::load(const TlsSettings& settings) const {
  auto context = scheduler_ != nullptr ? TlsContext::for_server(settings) : TlsContext::for_client(settings);
  const auto old = current();
  if (!context || !old) return context;
  if (std::string wrong = (*context)->conflict_with(*old, allowed_); !wrong.empty())
    return unexpected(std::move(wrong));
  // Brokers usually have the same trust store, unless this one has never trusted itself.
  const bool is_mutual = settings.client_auth != ClientAuth::kNone;
  if (!settings.serves_brokers || SSL_CTX_get0_certificate(old->native()) == nullptr ||
      !distrust(*old->native(), *old->native(), is_mutual).empty())
    return context;
  const std::string why = distrust(*(*context)->native(), *(*context)->native(), is_mutual);
  if (why.empty()) return context;
  return unexpected(concat("Brokers with this trust store would refuse this certificate (", why, ")"));
}

void RenewedTls::adopt(std::shared_ptr<const TlsContext> context) {
  // The output of tools stays that of Kafka's.
  if (scheduler_ != nullptr)
    for (const std::string& weakness : context->weaknesses()) tls_logger.warn(owner_, ": ", weakness);
  const MutexLock lock(mutex_);
  context_ = std::move(context);
}

std::shared_ptr<const TlsContext> RenewedTls::current() const {
  const MutexLock lock(mutex_);
  return context_;
}

std::string RenewedTls::objection(const Result<TlsSettings, std::string>& wanted) const {
  if (!wanted) return wanted.error();
  const auto context = load(*wanted);
  if (!context) return context.error();
  if (!wanted->serves_brokers) return {};
  // Files that were replaced a moment ago count as in use, since the next look takes them.
  const auto now = settings_();
  const auto in_use = (now ? load(*now) : unexpected(now.error())).value_or(current());
  return (*context)->distrust_of(*in_use);
}

network::TransportFactory RenewedTls::transports() {
  return [self = shared_from_this()](int socket) { return self->current()->accept(socket); };
}

std::unique_ptr<network::Transport> RenewedTls::connect(int socket, const std::string& host) {
  return for_next_connection()->connect(socket, host);
}

std::shared_ptr<const TlsContext> RenewedTls::for_next_connection() {
  if (scheduler_ != nullptr) return current();
  const auto now = std::chrono::steady_clock::now();
  bool is_due = false;
  {
    const MutexLock lock(mutex_);
    is_due = now >= next_look_;
    if (is_due) next_look_ = now + kBetweenLooksOfClients;
  }
  if (is_due) look();
  return current();
}

// A program that replaces a certificate may write the key and the chain one after the other. Between the two
// they do not match, and the next look finds both.
void RenewedTls::look() {
  const auto settings = settings_();
  if (!settings) return tls_logger.warn(owner_, " keeps its TLS settings: ", settings.error());
  const std::string stamp = stamp_of(*settings);
  {
    const MutexLock lock(mutex_);
    if (std::exchange(stamp_, stamp) == stamp) return;
  }
  auto context = load(*settings);
  if (!context)
    return tls_logger.warn(owner_,
                           " keeps its certificate, because the new one cannot be used: ", context.error());
  adopt(std::move(*context));
  tls_logger.info(owner_, " uses its new certificate and settings");
}

std::function<std::shared_ptr<ssl_ctx_st>()> RenewedTls::native_contexts() {
  return [self = shared_from_this()] {
    const auto context = self->current();
    return std::shared_ptr<ssl_ctx_st>(context, context->native());
  };
}

void RenewedTls::look_soon() {
  scheduler_->run_blocking(work::kLogins, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->look();
  });
}

void RenewedTls::watch() {
  scheduler_->after(kBetweenLooks, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->look_soon();
    self->watch();
  });
}

}  // namespace barnabas::security
