// `barnabas seed`: applies a seed file to a running cluster.
#include <chrono>
#include <cstdlib>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "apps/programs.h"
#include "client/registry/registry_client.h"
#include "node/seed/apply.h"
#include "services/admin/cluster/configs.h"
#include "services/doctor/wording.h"
#include "tools/admin/offsets.h"
#include "tools/admin/own_connection.h"
#include "tools/admin/topics.h"
#include "tools/framework/print.h"
#include "tools/tools.h"

namespace barnabas::apps {
namespace {

struct UsedOffsets {
  std::int64_t ever = 0, now = 0;
};

// Of all partitions together. Zero for a missing topic.
UsedOffsets used_offsets(tools::AdminClient& admin, const std::string& name) {
  const auto topic = tools::find_topic(admin, name, false);
  if (!topic) return {};
  std::vector<TopicPartition> partitions;
  for (const tools::Partition& one : topic->partitions) partitions.push_back({name, one.index});
  const auto starts = tools::require_offsets(admin, partitions, tools::kEarliest);
  UsedOffsets used;
  for (const auto& [partition, end] : tools::require_offsets(admin, partitions, tools::kLatest)) {
    used.ever += end;
    used.now += end - starts.at(partition);
  }
  return used;
}

// More partitions move the keys for good, and a setting can delete records. Empty if the seed changes
// neither.
std::string change_to(tools::AdminClient& admin, const services::NewTopic& wanted) {
  const auto topic = tools::find_topic(admin, wanted.name, false);
  if (!topic) return {};
  if (wanted.partitions_count.value_or(0) > std::ssize(topic->partitions)) return "number of partitions";
  if (wanted.configs.empty()) return {};
  const services::ConfigResource resource{services::ConfigType::kTopic, wanted.name};
  services::Requester requester(admin.sender(), std::chrono::seconds(10));
  const auto configs = services::cluster::configs_of(requester, resource);
  for (const auto& [name, value] : wanted.configs)
    if (!configs || !services::cluster::shows(resource, *configs, {name, value})) return name;
  return {};
}

int end_seeding(std::string_view error) {
  tools::print_error_line(error);
  return EXIT_FAILURE;
}

int apply_seed_file(tools::Arguments arguments) {
  const tools::Options options = tools::own_options(
      "Gives any Kafka cluster the topics, records, schemas and offsets of a seed file, or of a folder of "
      "them. "
      "Can be repeated: only topics that never had records get some, and only missing offsets are set.",
      {tools::kSchemaRegistry}, arguments);
  if (options.operands().size() != 1) options.refuse("Name one seed file or folder.");
  const auto seed = node::read_seed(options.operands().front());
  if (!seed) return end_seeding(seed.error());
  const tools::OwnConnection connection(options);
  client::RegistryClient registry(connection.patient_registry_transport());
  if (!seed->schemas.empty())
    if (const auto answer = registry.ask("GET", "/schemas/types"); !answer)
      return end_seeding(answer.error().message + " --schema-registry names another one.");
  tools::AdminClient admin(connection.admin());
  admin.nodes();
  std::map<std::string, std::int64_t> used;  // the seed's records for the topics that have had some
  for (const node::SeedTopic& one : seed->topics) {
    const UsedOffsets offsets = used_offsets(admin, one.topic.name);
    if (const std::string change = offsets.now > 0 ? change_to(admin, one.topic) : ""; !change.empty())
      return end_seeding(concat("The seed was not applied, because it would change the ", change,
                                " of the topic ", one.topic.name,
                                ", which has records. Use barnabas topic for that."));
    if (!one.records.empty() && offsets.ever > 0) used[one.topic.name] = std::ssize(one.records);
  }

  node::Seeding seeding(*seed, std::shared_ptr<client::Sender>(&admin.sender(), [](client::Sender*) {}),
                        false, &registry);
  if (const auto done = seeding.start(); !done) return end_seeding(done.error());
  if (seeding.has_postponed()) return end_seeding("A part of the seed is missing. Repeat the command.");
  int code = EXIT_SUCCESS;
  for (const auto& [topic, count] : used) {
    const bool is_short = used_offsets(admin, topic).now < count;
    tools::print_error_line("The topic ", topic, " has had records before, so ",
                            is_short ? "it lacks those of the seed. Delete it first." : "it keeps its own.");
    if (is_short) code = EXIT_FAILURE;
  }
  using services::doctor::counted;
  if (code == EXIT_SUCCESS)
    tools::print_error_line("Applied a seed with ", counted(std::ssize(seed->topics), "topic"), ", ",
                            counted(std::ssize(seed->schemas), "schema"), " and ",
                            counted(std::ssize(seed->groups), "group"), " at ",
                            connection.named_brokers().value_or("localhost:9092"), ".");
  return code;
}

}  // namespace

int run_seed(tools::Arguments arguments) {
  const tools::Tool tool{"seed", {}, {}, [](tools::Arguments words) {
                           try {
                             return apply_seed_file(words);
                           } catch (const tools::Failure& failure) {
                             return end_seeding(concat("The seed was not applied: ", failure.message()));
                           }
                         }};
  return tools::run({&tool, {arguments.begin(), arguments.end()}});
}

}  // namespace barnabas::apps
