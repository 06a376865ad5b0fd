// Tells the controller in which log directories this broker's replicas are.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "controller/api_error.h"
#include "controller/commands.h"

namespace barnabas::broker {

// Has one request under way, and joins the reports that come meanwhile. Otherwise many moves would hold up
// the changes of in-sync replicas, which use the same connection. Thread-safe. Held by its callbacks, too.
class DirectoryReports : public std::enable_shared_from_this<DirectoryReports> {
 public:
  using Done = std::move_only_function<void(controller::ApiError)>;
  using Replicas = std::vector<controller::ReplicaDirectory>;
  using Send = std::function<void(std::int32_t broker, std::int64_t broker_epoch, const Replicas&, Done)>;

  explicit DirectoryReports(Send send) : send_(std::move(send)) {}

  // A later report of a replica may replace this one. `done` gets the result of the joint request.
  void report(std::int32_t broker, std::int64_t broker_epoch, const Replicas& replicas, Done done);

 private:
  struct Request {
    bool can_take(std::int64_t epoch, const Replicas& replicas) const;

    std::int32_t broker = -1;
    std::int64_t broker_epoch = -1;
    std::map<std::pair<Uuid, std::int32_t>, Uuid> directories = {};  // by topic id and partition
    std::vector<Done> waiting = {};
  };

  void send_next();

  const Send send_;
  Mutex mutex_;
  std::deque<Request> unsent_ GUARDED_BY(mutex_);
  bool is_sending_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::broker
