#include "broker/options/tables.h"

namespace barnabas::broker {

namespace {

using enum OptionType;
using enum OptionUpdate;
using enum OptionUse;

constexpr Option kServerOptions[] = {
    {"admin.allowed.hosts", kList, "", list_of(""), kReadOnly, kActs,
     "Host names that the HTTP API accepts besides IP addresses, private and advertised names; also "
     "*.DOMAIN."},
    {"admin.authentication", kString, "token", one_of("token, basic"), kReadOnly, kActs,
     "token: admin.token gives access to the HTTP API; basic: also the broker's users, with passwords and "
     "ACLs."},
    {"admin.history.interval.ms", kInt, "10000", at_least(100), kReadOnly, kActs,
     "Time between the samples for the plots of the console and for the doctor; the last 360 are kept."},
    {"admin.listeners", kList, "http://127.0.0.1:9080", list_of(""), kReadOnly, kActs,
     "Addresses of the HTTP API: http://host:port, https://host:port, or auto[:PORT] to follow the "
     "listeners; empty for none."},
    {"admin.read.only", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether the HTTP API and the console refuse all changes, also with the token."},
    {"admin.schema.registry.url", kPassword, std::nullopt, any_value(), kReadOnly, kActs,
     "A schema registry elsewhere, for the HTTP API and seed files: http://[user:password@]host:port."},
    {"admin.token", kPassword, std::nullopt, any_value(), kReadOnly, kActs,
     "Token for changes over HTTP and for remote reads; if unset, changes need the token in the file "
     "admin.token."},
    {"auto.create.topics.enable", kBoolean, "true", any_value(), kReadOnly, kActs,
     "Whether a missing topic is created when a client requests its metadata."},
    {"background.threads", kInt, "10", at_least(1), kClusterWide, kAccepted, "Threads for background work."},
    {"barnabas.addresses.file", kString, "", any_value(), kReadOnly, kActs,
     "File that gets the addresses as JSON when the server is ready, or stderr; empty for none."},
    {"barnabas.initial.scram.users", kPassword, std::nullopt, any_value(), kReadOnly, kActs,
     "First users of a new cluster, as SCRAM-SHA-256=[name=alice,password=secret], separated by semicolons."},
    {"barnabas.producer.id.offset", kLong, "0", between(0, 1e18), kReadOnly, kActs,
     "Added to new producer ids; must be equal on all brokers, and the test controls set it at each reset."},
    {"barnabas.redpanda.listeners", kList, "", list_of(""), kReadOnly, kActs,
     "Addresses of Redpanda's admin API, which manages users without the token; redpanda start sets them."},
    {"barnabas.redpanda.login.required", kBoolean, "false", any_value(), kClusterWide, kActs,
     "Whether Redpanda's admin API needs a login, and a superuser for users and properties."},
    {"barnabas.redpanda.superusers", kList, "", list_of(""), kClusterWide, kActs,
     "Names of further super users; ACLs follow a change only if the node started with this setting."},
    {"barnabas.redpanda.trusted.addresses", kList, "", list_of(""), kReadOnly, kActs,
     "IP addresses of other machines that manage users without a login despite SASL or ACLs; * for all."},
    {"barnabas.registry.allowed.origins", kList, "", list_of(""), kReadOnly, kActs,
     "Web sites whose pages may use the schema registry (CORS); * for all."},
    {"barnabas.dynamic.topic.defaults", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether auto.create.topics.enable, num.partitions and default.replication.factor can be changed."},
    {"barnabas.metrics.listeners", kList, "", list_of(""), kReadOnly, kActs,
     "Addresses that serve only the metrics, without a login, such as http://0.0.0.0:7071."},
    {"barnabas.registry.authentication", kString, "auto", one_of("auto, basic, none"), kReadOnly, kActs,
     "Whether the schema registry needs a login; auto: if the broker has TLS, SASL or ACLs."},
    {"barnabas.registry.compatibility", kString, "BACKWARD",
     one_of("NONE,BACKWARD,BACKWARD_TRANSITIVE,FORWARD,FORWARD_TRANSITIVE,FULL,FULL_TRANSITIVE"), kReadOnly,
     kActs, "Compatibility level of the schema registry, unless its API has set one."},
    {"barnabas.registry.listeners", kList, "", list_of(""), kReadOnly, kActs,
     "Addresses of the schema registry in this broker, such as http://0.0.0.0:8081; empty for no registry."},
    {"barnabas.registry.topic", kString, "_schemas", any_value(), kReadOnly, kActs,
     "The topic in which the schema registry stores its schemas."},
    {"barnabas.rest.allowed.origins", kList, "", list_of(""), kReadOnly, kActs,
     "Web sites whose pages may use the REST Proxy (CORS); * for all."},
    {"barnabas.rest.authentication", kString, "auto", one_of("auto, basic, none"), kReadOnly, kActs,
     "Whether the REST Proxy needs a login; auto: if the broker has TLS, SASL or ACLs."},
    {"barnabas.rest.consumer.timeout.ms", kInt, "300000", at_least(1), kReadOnly, kActs,
     "Time without a request after which a consumer of the REST Proxy expires."},
    {"barnabas.rest.listeners", kList, "", list_of(""), kReadOnly, kActs,
     "Addresses of the REST Proxy in this broker, such as http://0.0.0.0:8082; empty for no proxy."},
    {"barnabas.removed.rejoin", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether a removed node idles, and at its next start erases its data and joins as a new node."},
    {"barnabas.test.controls", kBoolean, "false", any_value(), kReadOnly, kActs,
     "Whether the holder of the HTTP token can erase all data and inject faults; turns off syncs to disk."},
    {"config.providers", kList, "", list_of(""), kClusterWide, kActs,
     "Providers that resolve references in configuration values; only those set in the properties file are "
     "used."},
    {"controlled.shutdown.enable", kBoolean, "true", any_value(), kReadOnly, kAccepted,
     "Whether the broker transfers its partition leaderships before it stops."},
    {"max.request.partition.size.limit", kInt, "2000", at_least(1), kReadOnly, kActs,
     "Maximum number of partitions in one DescribeTopicPartitions response."},
};

}  // namespace

OptionTable server_options() {
  return kServerOptions;
}

}  // namespace barnabas::broker
