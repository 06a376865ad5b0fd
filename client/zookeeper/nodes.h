// The nodes of ZooKeeper for threads that may block.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/zookeeper/client.h"

namespace barnabas::client::zookeeper {

// The requests of a client, each of which waits for its outcome. Not for I/O threads. While there is no
// connection, they fail at once. The client's loop must not end before the last call has returned.
class Nodes {
 public:
  using Lifetime = Client::Lifetime;

  explicit Nodes(std::shared_ptr<Client> client) : client_(std::move(client)) {}

  Result<void, Error> create(const std::string& path, std::string_view data, Lifetime lifetime) const;
  Result<Node, Error> get(const std::string& path, bool watches = false) const;
  Result<void, Error> set(const std::string& path, std::string_view data, std::int32_t version = -1) const;
  Result<bool, Error> exists(const std::string& path) const;
  Result<std::vector<std::string>, Error> children(const std::string& path) const;
  Result<void, Error> remove(const std::string& path, std::int32_t version = -1) const;

 private:
  const std::shared_ptr<Client> client_;
};

// Whether a read has failed. A missing node does not count as a failure.
template <typename T>
bool has_failed(const Result<T, Error>& answer) {
  return !answer && answer.error().kind != Error::Kind::kNoNode;
}

// Creates a persistent node and its parents, or replaces its data if that differs.
Result<void, Error> put_node(const Nodes& nodes, const std::string& path, std::string_view data);

}  // namespace barnabas::client::zookeeper
