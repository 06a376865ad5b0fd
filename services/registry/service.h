// A schema registry on a Kafka cluster: its store, and its routes for http::Server.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>

#include "client/registry/registry_client.h"
#include "client/sender.h"
#include "common/resources/large_work.h"
#include "common/resources/work_queue.h"
#include "network/http/router.h"
#include "services/registry/options.h"
#include "services/registry/routes/route.h"

namespace barnabas::registry {

class Store;

// Any thread may call. Stop a server that uses its router first.
class Service {
 public:
  // Begins to read the topic. `sender` outlives stop().
  Service(client::Sender& sender, Options options);
  ~Service();
  Service(const Service&) = delete;

  // For a server with ServerOptions::foreign_api. Also has /livez and /readyz.
  const http::Router& router() const { return router_; }
  // For a RegistryClient in this process, with all rights. Its calls fail after stop().
  client::RegistryTransport transport() const;
  // False if the schemas have not been read within the time.
  bool wait_until_ready(std::chrono::milliseconds time);
  // Ends the threads. Idempotent.
  void stop();

 private:
  struct Job;

  void serve(const Route& route, http::RequestPtr request, http::Responder responder);
  void enqueue(Job job);
  Outcome<Reply> run(const Job& job);

  const Options options_;
  const std::unique_ptr<Store> store_;
  LargeWork::Turns turns_;
  // Stopped from the start, so that a request gives up as soon as it is costly, and releases the state.
  LargeWork::Turns no_turns_;
  std::atomic<std::size_t> held_bytes_ = 0;  // of the requests in the pools
  WorkQueue queries_{work::kRegistryQueries};
  WorkQueue waiting_{work::kRegistryChanges};
  WorkQueue costly_queries_{work::kCostlyRegistryQueries};
  WorkQueue costly_waiting_{work::kCostlyRegistryChanges};
  std::deque<std::string> paths_;  // of the routes with a context
  http::Router router_;
};

}  // namespace barnabas::registry
