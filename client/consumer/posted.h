// Callbacks that continue on the thread of their owner.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "client/callback.h"
#include "common/scheduler.h"

namespace barnabas::client {

// Queues a task on one thread. Any thread may call it, also after that thread has ended.
using Post = std::function<void(Task)>;

// A callback that passes its outcome to `take` on the thread of `post`, unless `owner` is gone by then.
template <class T, class Take>
Callback<T> posted(const Post& post, std::weak_ptr<void> owner, Take take) {
  return [post, weak = std::move(owner), next = std::move(take)](Result<T, Error> outcome) mutable {
    post([own = std::move(weak), then = std::move(next), got = std::move(outcome)]() mutable {
      if (const auto alive = own.lock()) then(std::move(got));
    });
  };
}

}  // namespace barnabas::client
