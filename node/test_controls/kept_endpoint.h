// An HTTP endpoint that stays open while its node stops and starts.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "services/admin/router.h"
#include "services/admin/server.h"

namespace barnabas::node {

// Serves `controls` itself, and passes other requests to the attached server; without one, they get 503.
// Call the methods on one thread at a time. Outlives the servers.
class KeptEndpoint {
 public:
  explicit KeptEndpoint(const admin::Router& controls) : controls_(controls) {}
  KeptEndpoint(const KeptEndpoint&) = delete;

  const admin::Router& controls() const { return controls_; }
  // That of the first attach(); empty before.
  const std::string& token() const { return token_; }
  // Makes the first server take this token instead of a new one.
  void use_token(std::string token) { token_ = std::move(token); }

  // The first success opens the ports, which it returns. Later calls must bring the same table of routes.
  Result<std::vector<std::uint16_t>, std::string> attach(admin::ServerOptions options,
                                                         const admin::Router& routes);
  // Afterwards, no handler of the attached router runs any more, and its streamed responses end.
  void detach();
  // While paused, the attached server gets no requests.
  void pause(bool pauses);
  void stop();

 private:
  admin::Router relayed(const admin::Router& routes);
  void relay(std::size_t route, admin::RequestPtr request, admin::Responder responder);
  void relay_part(std::uint64_t turn, const std::function<void(admin::PartSink)>& more, admin::PartSink sink);
  bool serves() const REQUIRES(mutex_) { return attached_ != nullptr && !is_paused_; }
  admin::Response refusal() const REQUIRES(mutex_);

  const admin::Router& controls_;
  std::string token_;
  mutable Mutex mutex_;  // held while a handler runs; handlers do not block
  const admin::Router* attached_ GUARDED_BY(mutex_) = nullptr;
  decltype(admin::ServerOptions::check_user) check_user_ GUARDED_BY(mutex_);
  std::shared_ptr<ssl_ctx_st> tls_ GUARDED_BY(mutex_);
  std::uint64_t turn_ GUARDED_BY(mutex_) = 0;  // changes at each detach()
  bool is_paused_ GUARDED_BY(mutex_) = false;
  admin::Router router_;
  std::unique_ptr<admin::Server> server_;
};

}  // namespace barnabas::node
