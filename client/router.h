// Chooses the server of each request.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "client/metadata.h"
#include "client/options.h"
#include "client/refresher.h"
#include "client/sender.h"
#include "client/server_pool.h"
#include "common/random.h"

namespace barnabas::client {

// The part of Cluster that belongs to its I/O thread: all methods are called there.
class Router final : public std::enable_shared_from_this<Router> {
 public:
  Router(network::IoThreads& threads, std::shared_ptr<network::EventLoop> loop, ClusterOptions options);

  // Finds the nodes and begins to keep them up to date.
  void start();
  void stop();

  // See Cluster.
  void send(Target target, std::unique_ptr<Call> call);
  void refresh(Callback<ClusterNodes> done);
  void after(std::chrono::milliseconds delay, Callback<void> done);

 private:
  class Attempt;
  // A request that needs newer metadata.
  struct Waiting {
    Target target;
    std::unique_ptr<Call> call;
    TimerId timer = 0;
  };

  const Address* choose(Target target);
  const Address* next_node();
  void attempt(Target target, std::unique_ptr<Call> call, bool last);
  void wait_for_metadata(Target target, std::unique_ptr<Call> call);
  void round_ended(const Result<void, Error>& result);
  void heed_errors(const Call& answered);
  void close_idle_later();

  const ClusterOptions options_;
  const std::unique_ptr<Random> random_ = system_random();
  const std::shared_ptr<network::EventLoop> loop_;
  ServerPool servers_;
  Metadata metadata_;
  std::shared_ptr<Refresher> refresher_;  // null before start()

  bool stopped_ = false;
  bool controller_moved_ = false;  // metadata_ may name the previous one
  std::size_t next_node_ = 0;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Waiting> waiting_;         // by arrival
  std::vector<Callback<ClusterNodes>> refreshes_;    // wait for the end of the round
  std::map<std::uint64_t, Callback<void>> delayed_;  // wait for their time
};

}  // namespace barnabas::client
