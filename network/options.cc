#include "network/options.h"

namespace barnabas::network {

namespace {

using enum OptionType;
using enum OptionUpdate;
using enum OptionUse;

constexpr Option kOptions[] = {
    {"advertised.listeners", kList, std::nullopt, filled_list_of(""), kPerBroker, kActs,
     "Addresses that clients connect to, returned in metadata; default: the listeners."},
    {"barnabas.advertise.adaptive", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether each client gets the address at which it has reached this broker, not that in "
     "advertised.listeners."},
    {"barnabas.advertise.localhost.to", kList, "", list_of(""), kReadOnly, kActs,
     "Addresses of clients that get localhost for listeners without an advertised host, such as Docker's "
     "gateway."},
    {"barnabas.frame.timeout.ms", kLong, "0", at_least(0), kReadOnly, kActs,
     "Maximum time from the first to the last byte of a request; 0: only connections.max.idle.ms applies."},
    {"barnabas.request.memory.bytes", kLong, "536870912", at_least(1048576), kReadOnly, kActs,
     "Maximum memory for requests, at which reading pauses; used if queued.max.request.bytes is not set."},
    {"barnabas.tcp.congestion", kString, "", any_value(), kReadOnly, kActs,
     "TCP congestion control of clients (cubic, reno, bbr); empty: system default, but not bbr within one "
     "machine."},
    {"connection.failed.authentication.delay.ms", kInt, "100", at_least(0), kReadOnly, kActs,
     "Delay before closing a connection whose authentication failed."},
    {"connections.max.idle.ms", kLong, "600000", any_value(), kReadOnly, kActs,
     "Time after which idle connections are closed."},
    {"connections.max.reauth.ms", kLong, "0", any_value(), kReadOnly, kActs,
     "Maximum lifetime of a SASL session before the client must reauthenticate; 0 for no limit."},
    {"controller.listener.names", kList, std::nullopt, filled_list_of(""), kReadOnly, kActs,
     "Names of the controller's listeners."},
    {"controller.socket.timeout.ms", kInt, "30000", any_value(), kReadOnly, kAccepted,
     "Socket timeout of connections from a broker to the controller."},
    {"early.start.listeners", kList, std::nullopt, list_of(""), kReadOnly, kAccepted,
     "Listeners that accept requests before the authorizer has loaded its state."},
    {"inter.broker.listener.name", kString, std::nullopt, any_value(), kReadOnly, kActs,
     "Listener for traffic between brokers; excludes security.inter.broker.protocol."},
    {"listener.security.protocol.map", kString,
     "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT", any_value(), kPerBroker,
     kActs, "Security protocol of each listener name, as NAME:PROTOCOL."},
    {"listeners", kList, "PLAINTEXT://:9092", filled_list_of(""), kPerBroker, kActs,
     "Addresses to listen on, as NAME://host:port; an empty host means all addresses."},
    {"max.connection.creation.rate", kInt, "2147483647", at_least(0), kClusterWide, kActs,
     "Maximum number of new connections per second."},
    {"max.connections", kInt, "2147483647", at_least(0), kClusterWide, kActs,
     "Maximum number of connections of this broker, over all listeners."},
    {"max.connections.per.ip", kInt, "2147483647", at_least(0), kClusterWide, kActs,
     "Maximum number of connections from one address."},
    {"max.connections.per.ip.overrides", kString, "", any_value(), kClusterWide, kActs,
     "Limits that replace max.connections.per.ip for single addresses or host names, as host:limit."},
    {"num.io.threads", kInt, "8", at_least(1), kClusterWide, kAccepted,
     "Request handler threads in Kafka; Barnabas handles requests on the network threads."},
    {"num.network.threads", kInt, "3", at_least(1), kClusterWide, kActs,
     "Number of network threads; if not set, one for each core."},
    {"queued.max.request.bytes", kLong, "-1", any_value(), kReadOnly, kActs,
     "Maximum memory for requests, at which reading pauses; -1: barnabas.request.memory.bytes applies."},
    {"queued.max.requests", kInt, "500", at_least(1), kReadOnly, kAccepted,
     "Length of Kafka's request queue; Barnabas has no such queue."},
    {"security.inter.broker.protocol", kString, "PLAINTEXT",
     one_of("PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL"), kReadOnly, kActs,
     "Security protocol between brokers; selects their listener if inter.broker.listener.name is not set."},
    {"socket.connection.setup.timeout.max.ms", kLong, "30000", any_value(), kReadOnly, kAccepted,
     "Maximum timeout for connecting to another node, after repeated failures."},
    {"socket.connection.setup.timeout.ms", kLong, "10000", any_value(), kReadOnly, kAccepted,
     "Initial timeout for connecting to another node."},
    {"socket.listen.backlog.size", kInt, "50", at_least(1), kReadOnly, kActs,
     "Length of the queue of connections that wait to be accepted; at least 1024 is used."},
    {"socket.receive.buffer.bytes", kInt, "102400", any_value(), kReadOnly, kActs,
     "Receive buffer size of client sockets; -1: system default."},
    {"socket.request.max.bytes", kInt, "104857600", at_least(1), kReadOnly, kActs,
     "Maximum size of a request; larger ones close the connection."},
    {"socket.send.buffer.bytes", kInt, "102400", any_value(), kReadOnly, kActs,
     "Send buffer size of client sockets; -1: system default."},
};

}  // namespace

OptionTable options() {
  return kOptions;
}

}  // namespace barnabas::network
