// How the steps of a restore ask the cluster, and how they fail.
#pragma once

#include <stdexcept>
#include <type_traits>

#include "client/admin/requester.h"
#include "client/admin/topics.h"
#include "common/function_ref.h"
#include "storage/remote/object_store.h"

namespace barnabas::node {

struct RestoreFailure : std::runtime_error {
  using runtime_error::runtime_error;
};

// These two throw a RestoreFailure for an error.
template <class T>
T restored_value(storage::StoreResult<T> outcome) {
  if (!outcome) throw RestoreFailure(outcome.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}
template <class T>
T restored_value(Result<T, client::Error> outcome) {
  if (!outcome) throw RestoreFailure(outcome.error().to_string());
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

inline constexpr std::chrono::seconds kRestoreStepTime(60);

// Blocks, and repeats a request for up to a minute. The sender outlives the object.
class RestoreClient {
 public:
  explicit RestoreClient(client::Sender& sender) : sender_(sender) {}

  template <class T>
  T call(client::AdminCall<T> wanted) {
    return restored_value(attempt(std::move(wanted)));
  }
  // Returns the error with which a server refuses, and throws the others.
  template <class T>
  Result<T, client::Error> attempt(client::AdminCall<T> wanted) {
    const client::Admin admin(sender_, {.goes_on = [] { return true; }});
    auto outcome = client::Pending<T>([&](client::Callback<T> done) {
                     admin.run(std::move(wanted), std::move(done));
                   }).get();
    if (!outcome && outcome.error().kind != client::Error::Kind::kRefused)
      throw RestoreFailure("The cluster does not answer: " + outcome.error().to_string());
    return outcome;
  }
  // A new topic needs some time to get its leaders.
  void repeat(FunctionRef<storage::StoreResult<void>()> step) {
    client::Requester time(sender_, kRestoreStepTime);
    for (auto done = step(); !done; done = step())
      if (!time.pause()) throw RestoreFailure(done.error().message);
  }

  client::Sender& sender() const { return sender_; }
  client::Topic topic(const std::string& name) { return call(client::find_topics(std::vector{name})).at(0); }

 private:
  client::Sender& sender_;
};

}  // namespace barnabas::node
