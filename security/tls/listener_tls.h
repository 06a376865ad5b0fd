// The certificates of a listener while it runs.
#pragma once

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
class ListenerTls : public std::enable_shared_from_this<ListenerTls> {
 public:
  using ReadSettings = std::function<Result<TlsSettings, std::string>()>;

  // `scheduler` outlives the object.
  static Result<std::shared_ptr<ListenerTls>, std::string> open(std::string listener, ReadSettings settings,
                                                                AllowedChanges allowed, Scheduler& scheduler);
  ListenerTls(std::string listener, ReadSettings settings, AllowedChanges allowed, Scheduler& scheduler);

  std::shared_ptr<const TlsContext> current() const;
  // Why these settings cannot replace those in use; empty if they can. Reads the files that they name.
  std::string objection(const Result<TlsSettings, std::string>& wanted) const;
  // For ListenerOptions.
  network::TransportFactory transports();
  // Looks for changes of the settings and files on a thread that may block.
  void look_soon();

 private:
  void look();
  void watch();
  void reload(const TlsSettings& settings);

  const std::string listener_;
  const ReadSettings settings_;
  const AllowedChanges allowed_;
  Scheduler& scheduler_;
  mutable Mutex mutex_;
  std::shared_ptr<const TlsContext> context_ GUARDED_BY(mutex_);
  std::string stamp_ GUARDED_BY(mutex_);  // the settings in use, with the sizes and times of the files
};

}  // namespace barnabas::security
