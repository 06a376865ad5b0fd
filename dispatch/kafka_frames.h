// Connects listeners to the dispatcher.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/mutex.h"
#include "common/scheduler.h"
#include "dispatch/change_channels.h"
#include "dispatch/dispatcher.h"
#include "dispatch/open_connections.h"
#include "network/connection.h"
#include "security/listener_login.h"

namespace barnabas::dispatch {

class FaultInjector;

// One instance for all listeners that serve the same APIs; called on the connections' threads. Listeners are
// bound before the dispatcher exists, because the broker registers their ports. Requests that arrive
// before serve() wait for it. The dispatcher outlives the listeners.
class KafkaFrames final : public network::FrameHandler {
 public:
  void serve(const Dispatcher& dispatcher);
  // Until serve(), closes the connections of such requests instead, so that clients try another node.
  void stop_holding();
  // `choose` returns another dispatcher for a request, or null. Call before the listeners accept connections.
  using Choose = std::function<const Dispatcher*(ClientConnection& client, std::string_view client_id,
                                                 protocol::ApiKey key)>;
  void divert(Choose choose) { choose_ = std::move(choose); }
  // Keeps the connections in `open`, which outlives the listeners. Call before they accept connections.
  // `follows`: their steps go into the timeline.
  void list_in(OpenConnections& open, bool follows = true) {
    open_ = &open;
    follows_ = follows;
  }
  // All clients count as nodes at a limit of connections. Call before the listeners accept connections.
  void serve_only_nodes() { serves_only_nodes_ = true; }
  // `injector` outlives the listeners. Call before they accept connections.
  void inject(const FaultInjector& injector) { injector_ = &injector; }
  // Clients of this listener must authenticate. Call before it accepts connections; its initial limit of
  // frames should be that of the login. `clock` and `scheduler` outlive the listeners.
  void require_login(std::string listener, std::shared_ptr<const security::ListenerLogin> rules,
                     const Clock& clock, Scheduler& scheduler);
  // The rules for new connections; null if the listener needs no login. Any thread.
  std::shared_ptr<const security::ListenerLogin> login_of(const std::string& listener) const;
  void replace_login(const std::string& listener, std::shared_ptr<const security::ListenerLogin> rules);

  void on_open(network::Connection& connection) override;
  void on_frame(network::Connection& connection, SharedBytes frame, network::ResponseSlot slot) override;
  void on_sent(std::int16_t tag, std::int64_t elapsed_ns) override;
  void on_close(network::Connection& connection, std::string_view reason) override;

 private:
  bool introduce(network::Connection& connection, ListedClient& client, std::string_view client_id);
  void add_witness(ClientConnection& client, ByteView frame) const;
  // False if serve() has been called meanwhile.
  bool hold(network::Connection& connection, SharedBytes& frame, network::ResponseSlot& slot);

  std::atomic<const Dispatcher*> dispatcher_ = nullptr;
  Choose choose_;
  ChangeChannels channels_;
  bool follows_ = false;
  bool serves_only_nodes_ = false;
  OpenConnections* open_ = nullptr;
  const FaultInjector* injector_ = nullptr;
  Mutex mutex_;
  using Held = std::map<network::Connection*, network::Request>;  // a connection delivers one at a time
  Held held_ GUARDED_BY(mutex_);
  bool holds_ GUARDED_BY(mutex_) = true;
  struct LoginRules {
    std::atomic<std::shared_ptr<const security::ListenerLogin>> rules;
    const Clock& clock;
    Scheduler& scheduler;

    LoginRules(const Clock& time, Scheduler& timers) : clock(time), scheduler(timers) {}
  };
  std::map<std::string, LoginRules> logins_;  // by listener
};

}  // namespace barnabas::dispatch
