#include "node/test_controls/node_pause.h"

#include <vector>

namespace barnabas::node {

NodePause::NodePause(network::IoThreads& threads) {
  const std::shared_future<void> ended = end_.get_future().share();
  std::vector<std::future<void>> arrivals;
  for (std::size_t index = 0; index < threads.size(); ++index) {
    std::promise<void> arrival;
    arrivals.push_back(arrival.get_future());
    threads.post(index, [ended, own = std::move(arrival)]() mutable {
      own.set_value();
      ended.wait();
    });
  }
  for (const std::future<void>& arrival : arrivals) arrival.wait();
}

}  // namespace barnabas::node
