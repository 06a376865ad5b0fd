#include "client/zookeeper/nodes.h"

#include <future>

namespace barnabas::client::zookeeper {
namespace {

template <class T, class Send>
Result<T, Error> outcome_of(const Send& send) {
  std::promise<Result<T, Error>> outcome;
  send([&outcome](Result<T, Error> result) { outcome.set_value(std::move(result)); });
  return outcome.get_future().get();
}

}  // namespace

Result<void, Error> Nodes::create(const std::string& path, std::string_view data, Lifetime lifetime) const {
  return outcome_of<void>(
      [&](Client::Done<void> done) { client_->create(path, data, lifetime, std::move(done)); });
}

Result<Node, Error> Nodes::get(const std::string& path, bool watches) const {
  return outcome_of<Node>([&](Client::Done<Node> done) { client_->get(path, watches, std::move(done)); });
}

Result<void, Error> Nodes::set(const std::string& path, std::string_view data, std::int32_t version) const {
  return outcome_of<void>(
      [&](Client::Done<void> done) { client_->set(path, data, version, std::move(done)); });
}

Result<bool, Error> Nodes::exists(const std::string& path) const {
  return outcome_of<bool>([&](Client::Done<bool> done) { client_->exists(path, std::move(done)); });
}

Result<std::vector<std::string>, Error> Nodes::children(const std::string& path) const {
  using Names = std::vector<std::string>;
  return outcome_of<Names>([&](Client::Done<Names> done) { client_->children(path, std::move(done)); });
}

Result<void, Error> Nodes::remove(const std::string& path, std::int32_t version) const {
  return outcome_of<void>([&](Client::Done<void> done) { client_->remove(path, version, std::move(done)); });
}

Result<void, Error> put_node(const Nodes& nodes, const std::string& path, std::string_view data) {
  auto created = nodes.create(path, data, Nodes::Lifetime::kPersistent);
  if (!created && created.error().kind == Error::Kind::kNoNode && !path.empty()) {
    const std::string parent = path.substr(0, path.rfind('/'));
    if (auto made = put_node(nodes, parent, ""); !made) return made;
    created = nodes.create(path, data, Nodes::Lifetime::kPersistent);
  }
  if (created || created.error().kind != Error::Kind::kNodeExists) return created;
  if (data.empty()) return {};  // of a parent, whose data does not matter
  const auto node = nodes.get(path);
  if (!node) return unexpected(node.error());
  return node->data == data ? Result<void, Error>() : nodes.set(path, data);
}

}  // namespace barnabas::client::zookeeper
