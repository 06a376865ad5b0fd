#include "coordinators/groups/regex_resolver.h"

namespace barnabas::groups {

void RegexResolver::resolve(std::int32_t partition, consumer::Expressions&& expressions) {
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    jobs_.push_back({partition, std::move(expressions)});
    if (jobs_.size() > 1) return;
  }
  run_next();
}

void RegexResolver::stop() {
  stopped_ = true;
  const MutexLock lock(mutex_);
  find_host_ = nullptr;
}

void RegexResolver::run_next() {
  scheduler_.run_blocking(work::kComputing, [self = shared_from_this()] { self->do_first(); });
}

void RegexResolver::do_first() {
  Job job;
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    job = std::move(jobs_.front());
  }
  auto found = consumer::matching_topics(job.expressions, stopped_);
  std::shared_ptr<ShardHost> host;
  bool has_more = false;
  {
    const MutexLock lock(mutex_);
    if (stopped_) return;
    jobs_.pop_front();
    has_more = !jobs_.empty();
    host = find_host_(job.partition);
  }
  if (host != nullptr && found) {
    host->run_anyway(
        [expressions = std::move(job.expressions), found = std::move(*found)](GroupShard& shard, Instant now,
                                                                              Effects& effects) mutable {
          shard.resolved(expressions, std::move(found), now, effects);
        },
        [](ErrorCode) {});
  }
  if (has_more) run_next();
}

}  // namespace barnabas::groups
