// Opens and closes a broker's listeners when the dynamic setting `listeners` changes.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/configs/listeners.h"
#include "broker/configs/live_configs.h"
#include "common/function_ref.h"
#include "common/mutex.h"
#include "common/resources/work_queue.h"
#include "dispatch/dispatcher.h"
#include "dispatch/open_connections.h"
#include "network/listener.h"
#include "security/settings.h"

namespace barnabas::node {

// As in Kafka, only names count: a listener keeps its address and protocol while its name stays, and a new
// one is not advertised. Also checks changes of the listeners and of their logins before they are stored.
// The server's thread constructs, starts and stops it; listeners change on a thread of its own.
class ChangingListeners {
 public:
  using Listeners = std::vector<std::shared_ptr<network::Listener>>;

  // Call before the first metadata. `bound` has the listeners of `fixed`: the broker's, then the
  // controller's. The references, also those in `resources` and `logins`, outlive the object.
  ChangingListeners(broker::LiveConfigs& configs, broker::ListenerSettings fixed, const Listeners& bound,
                    network::NetworkResources resources, security::LoginEnvironment logins,
                    dispatch::OpenConnections& connections);

  // Applies the stored settings, then calls `accept`, which starts those of `bound`. Later changes follow.
  void start(const dispatch::Dispatcher& dispatcher, FunctionRef<void()> accept);
  // Ends the changes.
  void stop() { worker_.stop(); }
  // Those of the broker and the controller that are open. Any thread.
  Listeners all() const;

 private:
  struct Open {
    broker::ListenerEndpoint endpoint;
    std::shared_ptr<network::Listener> listener;
    bool is_of_broker = true;
  };

  std::vector<Open> open() const;
  Result<std::vector<broker::ListenerEndpoint>, std::string> wanted(const broker::ConfigLayers& layers) const;
  std::string objection(const broker::ConfigLayers& layers) const;
  void apply() REQUIRES(applying_);
  Result<void, std::string> add(const broker::ListenerEndpoint& endpoint) REQUIRES(applying_);

  broker::LiveConfigs& configs_;
  const broker::ListenerSettings fixed_;
  const network::NetworkResources resources_;
  const security::LoginEnvironment logins_;
  dispatch::OpenConnections& connections_;
  Mutex applying_;  // taken before mutex_
  const dispatch::Dispatcher* dispatcher_ GUARDED_BY(applying_) = nullptr;
  mutable Mutex mutex_;
  std::vector<Open> open_ GUARDED_BY(mutex_);
  WorkQueue worker_{work::kListenerChanges};
};

}  // namespace barnabas::node
