#include "client/cluster.h"

#include <future>

#include "common/assert.h"

namespace barnabas::client {
namespace {

// On the loop's thread, runs `action` immediately: stop() then also completes what callbacks have requested.
template <class Action>
void run_on(network::EventLoop& loop, Action action) {
  if (loop.in_loop())
    action();
  else
    loop.post(std::move(action));
}

}  // namespace

Cluster::Cluster(network::IoThreads& threads, std::shared_ptr<network::EventLoop> loop,
                 ClusterOptions options)
    : loop_(std::move(loop)), router_(std::make_shared<Router>(threads, loop_, std::move(options))) {
  run_on(*loop_, [router = router_] { router->start(); });
}

void Cluster::send(Target target, std::unique_ptr<Call> call) {
  run_on(*loop_, [router = router_, target, call = std::move(call)]() mutable {
    router->send(target, std::move(call));
  });
}

void Cluster::refresh(Callback<ClusterNodes> done) {
  run_on(*loop_, [router = router_, done = std::move(done)]() mutable { router->refresh(std::move(done)); });
}

void Cluster::after(std::chrono::milliseconds delay, Callback<void> done) {
  run_on(*loop_, [router = router_, delay, done = std::move(done)]() mutable {
    router->after(delay, std::move(done));
  });
}

void Cluster::stop() {
  ASSERT(!loop_->in_loop());
  std::promise<void> done;
  const auto ended = done.get_future();
  loop_->post([router = router_, done = std::move(done)]() mutable {
    router->stop();
    done.set_value();
  });
  ended.wait();     // also returns if the loop has stopped and dropped the task
  router_->stop();  // has an effect only in that case
}

}  // namespace barnabas::client
