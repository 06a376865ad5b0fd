// The consumers of version 2. Include only in .cc files.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/resources/work_queue.h"
#include "services/rest_proxy/consumer_requests.h"

namespace barnabas::services::rest_proxy {

// The table of instances. It belongs to a thread of its own, which starts with the first consumer.
class Consumers {
 public:
  // `parts` outlives the object, which outlives the router's last request.
  explicit Consumers(const Parts& parts);
  Consumers(const Consumers&) = delete;

  void add_routes(Router& router);
  // As RestProxy::stop().
  void stop();

 private:
  using Key = std::pair<std::string, std::string>;  // group and name
  struct Entry {
    Consumer consumer;
    std::string owner;  // the principal that has created it
    Instance::Time used;
    UserRights rights;               // of the latest request
    decltype(Request::lapse) lapse;  // likewise
    std::deque<Task> turns = {};     // the first one is running
    bool is_closing = false;
  };

  Checked<Json> create(const Request& request);
  void enqueue(const RequestPtr& request, Responder responder, const ConsumerRoute* route);
  static void next_turn(Entry& entry);
  void expire_later(const Key& key, const std::shared_ptr<Entry>& entry, std::chrono::milliseconds time);
  void guard_later(const Key& key, const std::shared_ptr<Entry>& entry);
  void guard(const Key& key, Entry& entry);
  void close(const Key& key, Task done);

  const Parts& parts_;
  const std::shared_ptr<WorkQueue> thread_;
  const client::Post post_;
  std::map<Key, std::shared_ptr<Entry>> entries_;
  bool is_stopped_ = false;  // of the stopping thread
};

}  // namespace barnabas::services::rest_proxy
