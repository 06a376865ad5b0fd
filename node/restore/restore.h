// Brings topics, or a whole cluster, back from an object store. Start with README.md.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/sender.h"
#include "storage/remote/object_store.h"

namespace barnabas::node {

struct RestoreChoice {
  std::set<std::string> topics = {};  // empty for all
  std::optional<std::string> cluster = {};
  std::optional<std::int64_t> at_ms = {};
  std::optional<std::string> new_name = {};  // of the only topic
  bool is_drill = false;
  bool allows_fewer_replicas = false;
  bool is_forced = false;
  bool is_dry_run = false;  // It stops before the first change of the cluster.
};

// Gets whole sentences, on the caller's thread.
using PrintLine = std::function<void(const std::string&)>;

// Blocks until the restore has ended, or soon after `cluster` has stopped. Returns a sentence for each thing
// that has not come back. Without `cluster`, it only reads the store, and prints what it would do.
std::vector<std::string> restore(storage::ObjectStore& store, client::Sender* cluster,
                                 const RestoreChoice& choice, const PrintLine& print);

}  // namespace barnabas::node
