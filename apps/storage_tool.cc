#include "apps/storage_tool.h"

#include <cstdio>
#include <cstdlib>
#include <optional>
#include <tuple>
#include <vector>

#include "apps/command_line.h"
#include "broker/configs/initial_users.h"
#include "broker/options/all_options.h"
#include "common/clock.h"
#include "common/random.h"
#include "common/settings/file_reader.h"
#include "common/strings/text.h"
#include "common/uuid.h"
#include "controller/features.h"
#include "controller/format.h"
#include "node/initial_voters.h"
#include "node/log_directories.h"
#include "node/server_config.h"
#include "storage/directories/log_directory.h"
#include "storage/files/posix_file_system.h"
#include "tools/framework/failure.h"
#include "tools/framework/feature_levels.h"

namespace barnabas::apps {
namespace {

constexpr std::string_view kUsage =
    "usage: kafka-storage random-uuid\n"
    "       kafka-storage format --cluster-id ID --config FILE [--ignore-formatted]\n"
    "                     [--standalone | --initial-controllers LIST | --no-initial-controllers]\n"
    "                     [--add-scram 'SCRAM-SHA-256=[name=alice,password=alice-secret]']...\n"
    "                     [--release-version RELEASE] [--feature NAME=LEVEL]...\n"
    "       kafka-storage info --config FILE\n"
    "       kafka-storage check (--config FILE | DIRECTORY...)\n"
    "       kafka-storage (restore | points | verify) OPTION...\n"
    "\n"
    "format gives log directories the id of their cluster. The server does this itself when it first "
    "starts.\n"
    "\n"
    "The three alternatives say which controllers a new quorum begins with: this node, a list such as\n"
    "1@host1:9093:DIRECTORY_ID,2@host2:9093:DIRECTORY_ID, or none, because this node joins later.\n"
    "\n"
    "--release-version gives a new cluster the feature levels of a release of Kafka, such as 3.9.\n"
    "\n"
    "check finds damaged files of a stopped node, and changes nothing. Its exit code is 0 without damage,\n"
    "1 with damage, and 2 if it cannot examine the directories.\n"
    "\n"
    "restore brings a cluster or topics back from an object store. points lists the history of the backup,\n"
    "and verify reads one of its points. Each has a help of its own.\n";

struct Options {
  std::string command;
  std::string cluster_id;
  std::string config;
  std::vector<std::string> directories;  // of check
  broker::ConfigTexts overrides;
  bool ignores_formatted = false;
  bool is_standalone = false;
  bool has_no_controllers = false;
  std::string initial_controllers;
  controller::MetadataRecords users;  // of --add-scram
  std::string release;
  std::vector<std::string> features;  // NAME=LEVEL
};

// Kafka's tool has these options after its command. Here they may stand anywhere, and the last value counts.
Result<Options, std::string> parse_storage_options(tools::Arguments words) {
  const auto with_value = [](std::string_view name, std::string_view letter) {
    return tools::Option{.name = name, .value = "VALUE", .help = {}, .alias = letter};
  };
  const auto flag = [](std::string_view name, std::string_view letter) {
    return tools::Option{.name = name, .value = {}, .help = {}, .value_optional = true, .alias = letter};
  };
  const auto given = tools::Options::strict(
      {with_value("cluster-id", "t"), with_value("config", "c"), with_value("initial-controllers", "I"),
       with_value("add-scram", "S"), with_value("feature", "f"), with_value("release-version", "r"),
       flag("ignore-formatted", "g"), flag("standalone", "s"), flag("no-initial-controllers", "N")},
      words);
  if (!given && given.error().lacks_value)
    return unexpected(concat("argument ", given.error().word, ": expected one argument"));
  if (!given) return unexpected(concat("unrecognized arguments: '", given.error().word, "'"));
  const auto last = [&given](std::string_view name) {
    return given->has(name) ? given->values(name).back() : "";
  };
  Options options;
  for (const std::string& word : given->operands()) {
    if (options.command.empty())
      options.command = word;
    else if (options.command == "check")
      options.directories.push_back(word);
    else
      return unexpected(concat("unrecognized arguments: '", word, "'"));
  }
  options.cluster_id = last("cluster-id");
  options.config = last("config");
  options.initial_controllers = last("initial-controllers");
  options.ignores_formatted = given->has("ignore-formatted");
  options.is_standalone = given->has("standalone");
  options.has_no_controllers = given->has("no-initial-controllers");
  for (const std::string& text : given->values("add-scram")) {
    auto user = broker::parse_initial_user(text);
    if (!user) return unexpected(std::move(user.error()));
    options.users.push_back(std::move(*user));
  }
  options.release = last("release-version");
  options.features = given->values("feature");
  if (options.is_standalone + options.has_no_controllers + !options.initial_controllers.empty() > 1)
    return unexpected(
        std::string("only one of --standalone, --initial-controllers and "
                    "--no-initial-controllers can be given"));
  return options;
}

int fail_storage(std::string_view text, int code = EXIT_FAILURE) {
  std::fprintf(stderr, "%s\n", std::string(text).c_str());
  return code;
}

Result<std::vector<std::string>, std::string> directories_of(const Options& options,
                                                             broker::ConfigTexts& texts) {
  if (options.config.empty()) return unexpected(std::string("argument --config/-c is required"));
  const OptionRegistry registry = broker::all_options();
  auto config = node::read_server_config(
      {.properties_file = options.config, .overrides = {options.overrides.begin(), options.overrides.end()}},
      registry);
  if (!config) return unexpected(std::move(config.error()));
  texts = std::move(config->texts);
  return node::log_directory_paths(texts);
}

// The voters that the command line names; none if the server decides when it first starts.
Result<controller::VoterSet, std::string> chosen_voters(const Options& options,
                                                        const broker::ConfigTexts& settings,
                                                        std::int32_t node_id) {
  if (!options.is_standalone && options.initial_controllers.empty()) return controller::VoterSet();
  const auto voters = settings.find("controller.quorum.voters");
  if (voters != settings.end() && !trim(voters->second).empty()) {
    // The image's own settings file names this node as the only voter, which means the same.
    const std::string_view named = trim(voters->second);
    if (options.is_standalone && !named.contains(',') && named.starts_with(concat(node_id, "@")))
      return controller::VoterSet();
    return unexpected(std::string("controller.quorum.voters names the controllers already"));
  }
  const auto self = node::own_voter(settings, node_id);
  if (!self) return unexpected(self.error());
  if (options.is_standalone) return controller::VoterSet({*self});
  return node::parse_initial_controllers(options.initial_controllers, self->endpoints.front().listener);
}

// The server refuses directories of another cluster than that in its settings. Scripts that format at each
// start with a random id, as Testcontainers does, mean any id.
std::string cluster_id_of(const Options& options, const broker::ConfigTexts& settings) {
  const auto wanted = settings.find("barnabas.cluster.id");
  if (!options.ignores_formatted || wanted == settings.end() || trim(wanted->second).empty())
    return options.cluster_id;
  std::string id(trim(wanted->second));
  if (id != options.cluster_id) std::printf("Using the cluster id of the settings, %s.\n", id.c_str());
  return id;
}

// The levels that --release-version and --feature choose, or the reason why the cluster cannot have them.
Result<controller::FeatureLevels, std::string> chosen_features(const Options& options, bool has_named_voters,
                                                               std::size_t directories) {
  constexpr std::int16_t kLevelOfScram = 11, kLevelOfNamedVoters = 21, kLevelOfElr = 23;
  controller::FeatureLevels levels;
  for (const std::string& text : options.features) {
    const std::vector<std::string> parts = split(text, '=');
    const auto level = parts.size() == 2 ? parse_number<std::int16_t>(parts[1]) : std::nullopt;
    if (!level) return unexpected(concat("'", text, "' is not NAME=LEVEL"));
    levels[parts[0]] = *level;
  }
  if (const auto kraft = levels.find("kraft.version");
      kraft != levels.end() && (kraft->second > 0) != has_named_voters)
    return unexpected(std::string("kraft.version is 0 with controller.quorum.voters, and 1 without it"));
  try {
    if (!options.release.empty()) {
      const std::int16_t level = tools::level_of_release(options.release);
      if (levels.try_emplace(std::string(tools::kMetadataVersion), level).first->second != level)
        return unexpected(std::string("they name different levels of metadata.version"));
    }
  } catch (const tools::Failure& failure) {
    return unexpected(failure.message());
  }
  const std::int16_t version = controller::metadata_version_of(levels);
  if (levels.contains(tools::kMetadataVersion))
    for (const auto& [name, level] : tools::feature_levels(version)) levels.emplace(name, level);
  for (const auto& [name, level] : levels)
    if (const auto* known = controller::known_feature(name);
        known == nullptr || !known->range.contains(level))
      return unexpected(concat(name, "=", level, " is not supported"));
  const auto elr = levels.find(controller::kElrFeature);
  for (const auto& [is_used, least, what] :
       {std::tuple(has_named_voters, kLevelOfNamedVoters, "a quorum without controller.quorum.voters"),
        {elr != levels.end() && elr->second > 0, kLevelOfElr, "eligible.leader.replicas.version=1"},
        {directories > 1, controller::kLevelDirectoryAssignment, "more than one directory"},
        {!options.users.empty(), kLevelOfScram, "--add-scram"}})
    if (is_used && version < least)
      return unexpected(concat(what, " needs metadata.version ", controller::metadata_version_name(least)));
  return levels;
}

// Empty without the options, and on a node that only follows its controllers.
Result<controller::FeatureLevels, std::string> usable_features(const Options& options,
                                                               const broker::ConfigTexts& settings,
                                                               std::size_t directories) {
  if (options.release.empty() && options.features.empty()) return {};
  if (!settings.at("process.roles").contains("controller")) return {};
  const auto voters = settings.find("controller.quorum.voters");
  const bool is_fixed = voters != settings.end() && !trim(voters->second).empty();
  if (!is_fixed && !options.is_standalone && !options.has_no_controllers &&
      options.initial_controllers.empty())
    return unexpected(
        std::string("they need controller.quorum.voters, --standalone or --initial-controllers"));
  return chosen_features(options, !is_fixed, directories);
}

int format_storage(const Options& options) {
  if (options.cluster_id.empty()) return fail_storage("argument --cluster-id/-t is required");
  broker::ConfigTexts texts;
  const auto directories = directories_of(options, texts);
  if (!directories) return fail_storage(directories.error());
  const auto files = storage::posix_file_system();
  const std::unique_ptr<Random> random = system_random();
  const auto node_id = parse_number<std::int32_t>(trim(texts.at("node.id"))).value_or(1);
  auto voters = chosen_voters(options, texts, node_id);
  if (!voters) return fail_storage(voters.error());
  const controller::Voter* own = voters->find(node_id);
  const std::optional<controller::Voter> self = own == nullptr ? std::nullopt : std::optional(*own);
  const auto named = texts.find("metadata.log.dir");
  const std::string metadata = named == texts.end() || trim(named->second).empty()
                                   ? directories->front()
                                   : std::string(trim(named->second));
  // Scripts format at each start. An existing cluster keeps its levels, whatever the options say.
  const auto levels = path_exists(storage::join_path(metadata, "meta.properties"))
                          ? controller::FeatureLevels()
                          : usable_features(options, texts, directories->size());
  if (!levels)
    return fail_storage(concat("--release-version and --feature cannot apply: ", levels.error(),
                               ". Nothing was formatted. Without these options, the default levels apply."));
  const controller::FeatureLevels& features = *levels;
  const std::string cluster_id = cluster_id_of(options, texts);
  int formatted = 0;
  for (const std::string& path : *directories) {
    storage::LogDirectory directory(*files, path);
    if (const auto opened = directory.open(); !opened) return fail_storage(opened.error().to_string());
    const auto found = directory.read_identity();
    if (!found) return fail_storage(found.error().to_string());
    if (*found) {
      if (options.ignores_formatted) continue;
      return fail_storage(
          concat("Log directory ", path,
                 " is already formatted. Use --ignore-formatted to ignore this directory and format ",
                 "the others."));
    }
    std::printf("Formatting %s directory %s with metadata.version %s.\n",
                formatted == 0 ? "metadata" : "data", path.c_str(),
                controller::metadata_version_name(controller::metadata_version_of(features)).c_str());
    const Uuid wanted = path == metadata && self ? self->key.directory_id : Uuid();
    if (const auto done = directory.complete_identity(*found, cluster_id, node_id, *random, wanted); !done)
      return fail_storage(done.error().to_string());
    if (path == metadata && options.is_standalone && self) {
      controller::Voter only = *self;
      only.key.directory_id = directory.id();
      voters = controller::VoterSet({std::move(only)});
    }
    ++formatted;
  }
  if (formatted > 0 &&
      (options.has_no_controllers || !voters->empty() || !options.users.empty() || !features.empty())) {
    controller::FormatRequest request;
    request.directories = *directories;
    request.metadata_directory = metadata;
    if (self) request.voters = *voters;
    request.follows_others = options.has_no_controllers || (request.voters.empty() && !voters->empty());
    const OptionRegistry registry = broker::all_options();
    auto users = broker::initial_users(
        {registry, std::make_shared<const broker::ConfigTexts>(texts), nullptr, nullptr});
    if (!users) return fail_storage(users.error());
    request.initial_records = options.users.empty() ? *users : options.users;
    request.features = features;
    request.now_ms = SystemClock().wall_ms();
    if (const auto done = controller::format_directories(*files, request); !done)
      return fail_storage(done.error().message);
  }
  if (formatted == 0) std::printf("All of the log directories are already formatted.\n");
  return EXIT_SUCCESS;
}

int show(const Options& options) {
  broker::ConfigTexts texts;
  const auto directories = directories_of(options, texts);
  if (!directories) return fail_storage(directories.error());
  const auto files = storage::posix_file_system();
  std::printf("Found log directories:\n");
  for (const std::string& path : *directories) std::printf("  %s\n", path.c_str());
  std::printf("\n");
  int code = EXIT_SUCCESS;
  for (const std::string& path : *directories) {
    storage::LogDirectory directory(*files, path);
    const auto found = directory.read_identity();
    if (!found) return fail_storage(found.error().to_string());
    if (*found) {
      std::printf("%s: cluster.id=%s, node.id=%d\n", path.c_str(), (*found)->cluster_id.c_str(),
                  (*found)->node_id);
    } else {
      std::printf("%s is not formatted.\n", path.c_str());
      code = EXIT_FAILURE;
    }
  }
  return code;
}

int check_named_storage(const Options& options) {
  if (options.config.empty() == options.directories.empty())
    return fail_storage("check needs either --config/-c or directories", kStorageNotChecked);
  if (options.config.empty()) return check_storage(options.directories, std::nullopt);
  broker::ConfigTexts texts;
  const auto directories = directories_of(options, texts);
  if (!directories) return fail_storage(directories.error(), kStorageNotChecked);
  return check_storage(*directories, parse_number<std::int32_t>(trim(texts["node.id"])));
}

}  // namespace

int run_storage_tool(std::span<const std::string> words, const broker::ConfigTexts& overrides) {
  if (const auto code = run_storage_backup(words, overrides)) return *code;
  if (asks_for_help(words)) return print_text(kUsage);
  auto options = parse_storage_options(words);
  if (!options)
    return fail_storage(options.error(), words.front() == "check" ? kStorageNotChecked : EXIT_FAILURE);
  options->overrides = overrides;
  if (options->command == "random-uuid") {
    std::printf("%s\n", Uuid::random(*system_random()).to_string().c_str());
    return EXIT_SUCCESS;
  }
  if (options->command == "format") return format_storage(*options);
  if (options->command == "info") return show(*options);
  if (options->command == "check") return check_named_storage(*options);
  std::fputs(std::string(kUsage).c_str(), options->command.empty() ? stdout : stderr);
  return options->command.empty() ? EXIT_SUCCESS : EXIT_FAILURE;
}

}  // namespace barnabas::apps
