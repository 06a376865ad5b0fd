#include "node/simulation/clients/leak.h"

#include <list>

#include "node/simulation/clients/client.h"
#include "protocol/messages/metadata_request.h"

namespace barnabas::node::simulation {
namespace {

constexpr int kFirstConnections = 250;  // above the limits of a crowded plan

// A silent leak sends no request, so the node does not learn its name.
void open_connections(std::list<Connection>& open, Endpoint to, int count, bool is_silent) {
  for (int index = 0; index < count; ++index) open.emplace_back(to, "leaking");
  for (auto line = std::prev(open.end(), count); !is_silent && line != open.end(); ++line)
    line->send(protocol::MetadataRequest(), 12);
}

}  // namespace

std::function<void()> leak_connections(int node, int port) {
  const auto ends = std::make_shared<bool>(false);
  scheduler().spawn(scheduler().process(), [to = Endpoint{node, port}, ends,
                                            is_silent = port != kBrokerPort || scheduler().dice().one_in(4)] {
    std::list<Connection> open;
    for (int count = kFirstConnections; !*ends; count = 3) {
      try {
        open_connections(open, to, count, is_silent);
      } catch (const Setback& setback) {
        note_detail("the leak: " + setback.text);
      }
      scheduler().sleep(300ms);
    }
  });
  return [ends] { *ends = true; };
}

}  // namespace barnabas::node::simulation
