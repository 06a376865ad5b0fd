#include "broker/cluster/directory_reports.h"

#include <algorithm>

#include "controller/image/topic_image.h"

namespace barnabas::broker {

// The controller must see that a replica was lost, because that takes it out of the in-sync replicas.
bool DirectoryReports::Request::can_take(std::int64_t epoch, const Replicas& replicas) const {
  const auto is_lost = [this](const controller::ReplicaDirectory& replica) {
    const auto known = directories.find({replica.topic_id, replica.partition});
    return known != directories.end() && known->second == controller::kDirectoryLost &&
           replica.directory != controller::kDirectoryLost;
  };
  constexpr std::size_t kMaxJoined = 2'000;  // A controller limits the records of one request.
  return epoch == broker_epoch && directories.size() + replicas.size() <= kMaxJoined &&
         std::ranges::none_of(replicas, is_lost);
}

void DirectoryReports::report(std::int32_t broker, std::int64_t broker_epoch, const Replicas& replicas,
                              Done done) {
  {
    const MutexLock lock(mutex_);
    if (unsent_.empty() || !unsent_.back().can_take(broker_epoch, replicas))
      unsent_.push_back({broker, broker_epoch});
    Request& request = unsent_.back();
    for (const controller::ReplicaDirectory& replica : replicas)
      request.directories[{replica.topic_id, replica.partition}] = replica.directory;
    request.waiting.push_back(std::move(done));
    if (std::exchange(is_sending_, true)) return;
  }
  send_next();
}

void DirectoryReports::send_next() {
  Request request;
  {
    const MutexLock lock(mutex_);
    is_sending_ = !unsent_.empty();
    if (!is_sending_) return;
    request = std::move(unsent_.front());
    unsent_.pop_front();
  }
  Replicas replicas;
  for (const auto& [key, directory] : request.directories)
    replicas.push_back({key.first, key.second, directory});
  send_(request.broker, request.broker_epoch, replicas,
        [self = shared_from_this(),
         waiting = std::move(request.waiting)](const controller::ApiError& error) mutable {
          for (Done& done : waiting) done(error);
          self->send_next();
        });
}

}  // namespace barnabas::broker
