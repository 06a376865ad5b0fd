// The certificates of a listener or a client while it runs.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "common/mutex.h"
#include "common/result.h"
#include "common/scheduler.h"
#include "security/tls/tls_context.h"

namespace barnabas::security {

// Follows changes of the settings and of the files that they name: certificates are renewed without a
// restart. Connections keep those that they began with. Any thread.
class RenewedTls : public std::enable_shared_from_this<RenewedTls> {
 public:
  using ReadSettings = std::function<Result<TlsSettings, std::string>()>;  // any thread
  using Opened = Result<std::shared_ptr<RenewedTls>, std::string>;

  // Looks for changes every five seconds. `scheduler` outlives the object.
  static Opened for_server(std::string_view listener, ReadSettings settings, Scheduler& scheduler);
  // Looks for changes in connect().
  static Opened for_client(ReadSettings settings);
  // `scheduler` is null for a client.
  RenewedTls(std::string owner, ReadSettings settings, Scheduler* scheduler);

  std::shared_ptr<const TlsContext> current() const;
  // The same, but a client first looks for changes, as in connect().
  std::shared_ptr<const TlsContext> for_next_connection();
  // Why these settings cannot replace those in use; empty if they can. Reads the files that they name.
  std::string objection(const Result<TlsSettings, std::string>& wanted) const;

  // Of a server, for ListenerOptions.
  network::TransportFactory transports();
  // Of a server, for http::ServerOptions.
  std::function<std::shared_ptr<ssl_ctx_st>()> native_contexts();
  // Has a server look for changes on a thread that may block.
  void look_soon();
  // As TlsContext::connect. Looks for changes first, at most once a second, and loads changed files.
  std::unique_ptr<network::Transport> connect(int socket, const std::string& host);

 private:
  static Opened open(std::string owner, ReadSettings settings, Scheduler* scheduler);
  Result<std::shared_ptr<const TlsContext>, std::string> load(const TlsSettings& settings) const;
  void adopt(std::shared_ptr<const TlsContext> context);
  void look();
  void watch();

  const std::string owner_;  // the subject of lines in the log
  const ReadSettings settings_;
  Scheduler* const scheduler_;
  AllowedChanges allowed_;  // as at the start
  mutable Mutex mutex_;
  std::shared_ptr<const TlsContext> context_ GUARDED_BY(mutex_);
  std::string stamp_ GUARDED_BY(mutex_);  // the settings in use, with the sizes and times of the files
  std::chrono::steady_clock::time_point next_look_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::security
