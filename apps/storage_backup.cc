#include <sys/stat.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "apps/storage_tool.h"
#include "broker/configs/live_configs.h"
#include "broker/configs/tiering_checks.h"
#include "broker/options/all_options.h"
#include "node/object_stores/open_store.h"
#include "node/restore/backup_state.h"
#include "node/restore/history_view.h"
#include "node/restore/verify.h"
#include "node/server_config.h"
#include "services/admin/time_text.h"
#include "storage/backup/collector.h"
#include "storage/files/posix_file_system.h"
#include "tools/admin/client.h"
#include "tools/admin/own_connection.h"
#include "tools/framework/print.h"
#include "tools/tools.h"

namespace barnabas::apps {
namespace {

std::vector<tools::Option> backup_options(std::initializer_list<tools::Option> others) {
  std::vector<tools::Option> all{
      {"config", "file", "The settings of a broker, which name the object store."},
      {"override", "key=value", "A setting that takes precedence over the file."},
      {"cluster", "id", "Chooses among the backups of several clusters."},
      {"at", "time", "Takes the last point until this time, such as 2027-01-05T14:30:00Z or ...+01:00."}};
  all.insert(all.end(), others);
  return all;
}

tools::Failure backup_failure(std::string message) {
  return {"java.lang.IllegalStateException", std::move(message)};
}

// The store that the options name.
struct BackupAccess {
  explicit BackupAccess(const tools::Options& options) {
    node::ConfigSources sources{.properties_file = options.optional("config")};
    for (const std::string& setting : options.values("override")) {
      const std::size_t equals = setting.find('=');
      if (equals == std::string::npos) options.refuse("--override needs KEY=VALUE.");
      sources.overrides.emplace_back(setting.substr(0, equals), setting.substr(equals + 1));
    }
    if (const auto time = options.optional("at"); time && !(choice.at_ms = services::parse_time(*time)))
      options.refuse(
          "--at needs a time with its zone, such as 2027-01-05T14:30:00Z or 2027-01-05T15:30:00+01:00.");
    choice.cluster = options.optional("cluster");
    if (options.knows("topic"))
      choice.topics.insert(options.values("topic").begin(), options.values("topic").end());
    const OptionRegistry registry = broker::all_options();
    auto config = node::read_server_config(sources, registry);
    if (!config) throw backup_failure(std::move(config.error()));
    const broker::LiveConfigs configs(registry, std::move(config->texts));
    if (configs.layers()->is_set("barnabas.backup.retention.ms"))
      history_ms = configs.layers()->integer("barnabas.backup.retention.ms");
    auto opened = node::open_object_store(broker::object_store_settings(*configs.layers()), *files);
    if (!opened) throw backup_failure(std::move(opened.error()));
    store = std::move(*opened);
  }

  const std::unique_ptr<storage::FileSystem> files = storage::posix_file_system();
  std::unique_ptr<storage::ObjectStore> store;
  node::RestoreChoice choice;
  std::optional<std::int64_t> history_ms;
};

void print_backup_line(const std::string& line) {
  tools::print_line(line);
  std::fflush(stdout);
}

int exit_code_for(const std::vector<std::string>& problems) {
  for (const std::string& problem : problems) tools::print_error_line(problem);
  return problems.empty() ? EXIT_SUCCESS : EXIT_FAILURE;
}

int restore_topics(tools::Arguments arguments) {
  const tools::Options options = tools::own_options(
      "Restores topics or a whole cluster into a running cluster that uses the same object store. Can be "
      "repeated. Exits with 1 if anything was not restored.",
      backup_options(
          {{"topic", "name", "Restores only this topic, also a deleted one. Can be given several times."},
           {"as", "name", "Restores the topic under this name, and changes no group."},
           {"drill",
            {},
            "Only reads the store, so the old cluster may run. Copies tiered topics to the disks."},
           {"fewer-replicas", {}, "Gives a topic fewer replicas than it had if the cluster lacks brokers."},
           {"force", {}, "Takes the old cluster, or the replicas of a partition without a leader, for lost."},
           {"dry-run", {}, "Only prints what the store has. Needs no cluster."}}),
      arguments);
  BackupAccess access(options);
  node::RestoreChoice& choice = access.choice;
  choice.new_name = options.optional("as");
  if (choice.new_name && choice.topics.size() != 1) options.refuse("--as needs exactly one --topic.");
  choice.is_drill = options.has("drill");
  choice.allows_fewer_replicas = options.has("fewer-replicas");
  choice.is_forced = options.has("force");
  std::optional<tools::AdminClient> client;
  if (!options.has("dry-run")) {
    const tools::OwnConnection connection(options);
    if (!connection.named_brokers()) options.refuse(tools::kNoBrokers);
    // A cluster that has just been started gets the full minute of Kafka's tools.
    client.emplace(tools::admin_settings(connection.file(), connection.named_brokers())).nodes();
  }
  return exit_code_for(
      node::restore(*access.store, client ? &client->sender() : nullptr, choice, print_backup_line));
}

int verify_point(tools::Arguments arguments) {
  const tools::Options options = tools::options_or_help(
      {"Reads all records of a point of the backup, without a cluster. Exits with 1 if any is missing or "
       "damaged.",
       backup_options({{"topic", "name", "Reads only this topic. Can be given several times."}}), true},
      arguments);
  const BackupAccess access(options);
  const auto problems = node::verify_backup(*access.store, access.choice, print_backup_line);
  if (problems.empty()) tools::print_line("Nothing is missing or damaged.");
  return exit_code_for(problems);
}

// Without `shows_all`: the first point, the last ten, and between them the last of each hour and each line.
void print_points(const std::vector<node::HistoryView::Point>& points, bool shows_all) {
  constexpr std::size_t kLastPoints = 10;
  constexpr std::int64_t kHourMs = 3'600'000;
  std::size_t hidden = 0;
  for (std::size_t i = 0; i < points.size(); ++i) {
    const auto& point = points[i];
    if (i > 0 && point.line != points[i - 1].line)
      tools::print_line("  The cluster has started on older disks.");
    if (shows_all || i == 0 || i + kLastPoints >= points.size() || point.line != points[i + 1].line ||
        point.time_ms / kHourMs != points[i + 1].time_ms / kHourMs)
      tools::print_line("  ", services::format_time(point.time_ms), "  ", point.topics, " topics  ",
                        point.bytes, " bytes");
    else
      ++hidden;
  }
  if (hidden > 0) tools::print_line("  --all shows the other ", hidden, " points.");
}

void print_history(const node::HistoryView& view, bool shows_all) {
  tools::print_line("Points, which stay for ", view.retention_ms, " ms:");
  print_points(view.points, shows_all);
  if (view.shown_ms)
    tools::print_line("Topics at ", services::format_time(*view.shown_ms), ':');
  else
    tools::print_line("No point is as early as that time.");
  for (const auto& topic : view.topics)
    tools::print_line("  ", topic.name, "  ", topic.partitions, " partitions  ", topic.offsets, " offsets  ",
                      topic.bytes, " bytes", topic.is_complete ? "" : "  incomplete");
  if (!view.deleted.empty()) tools::print_line("Deleted topics, with their last points:");
  for (const auto& topic : view.deleted)
    tools::print_line("  ", topic.name, "  ", services::format_time(topic.last_ms));
}

int list_points(tools::Arguments arguments) try {
  const tools::Options options = tools::options_or_help(
      {"Lists the points of the backups in an object store, the topics of one point, and the deleted topics.",
       backup_options({{"all", {}, "Lists every point."}}), true},
      arguments);
  const BackupAccess access(options);
  bool has_any = false;
  for (const auto& [id, listing] : node::list_backups(*access.store, access.choice.cluster)) {
    const node::BackupState newest = node::read_state(*access.store, id, listing, std::nullopt);
    const std::string wanted = access.choice.cluster.value_or(id.to_string());
    if (!newest.exists() || (wanted != id.to_string() && wanted != newest.definitions.cluster_id)) continue;
    tools::print_line(std::exchange(has_any, true) ? "\n" : "", "Backup ", newest.in_words());
    for (const std::string& problem : newest.problems) tools::print_error_line(problem);
    if (!newest.name) {
      tools::print_line("It is of version 0.3, and has no history.");
      continue;
    }
    print_history(node::restored_value(node::view_history(*access.store, id, access.choice.at_ms)),
                  options.has("all"));
    if (access.history_ms.value_or(INT64_MAX) >= newest.point.history_ms) continue;
    const std::string expired = storage::describe_expired(
        listing, newest.point, listing.oldest_kept(SystemClock().wall_ms(), *access.history_ms));
    tools::print_line("barnabas.backup.retention.ms=", *access.history_ms, " would delete ",
                      expired.empty() ? "nothing now" : expired, '.');
  }
  return has_any ? EXIT_SUCCESS
                 : exit_code_for({"The store has no such backup. Check its URL and prefix. If the cluster "
                                  "has just begun its backup, wait for the first point."});
} catch (const node::RestoreFailure& failure) {
  return exit_code_for({failure.what()});
}

}  // namespace

std::optional<int> run_storage_backup(std::span<const std::string> words,
                                      const broker::ConfigTexts& overrides) {
  for (const tools::Tool& tool : {tools::Tool{"storage restore", {}, {}, restore_topics},
                                  tools::Tool{"storage points", {}, {}, list_points},
                                  tools::Tool{"storage verify", {}, {}, verify_point}}) {
    if (words.empty() || tool.name != "storage " + words.front()) continue;
    std::signal(SIGPIPE, SIG_IGN);  // the store may close a TLS connection
    ::umask(S_IWGRP | S_IWOTH);     // brokers of another user must be able to read the owner in a folder
    std::vector<std::string> arguments;
    for (const auto& [key, value] : overrides) arguments.push_back(concat("--override=", key, '=', value));
    arguments.insert(arguments.end(), words.begin() + 1, words.end());
    return tools::run({&tool, std::move(arguments)});
  }
  return std::nullopt;
}

}  // namespace barnabas::apps
