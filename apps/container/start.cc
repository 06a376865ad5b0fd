#include "apps/container/start.h"

#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>
#include <vector>

#include "apps/container/data_directory.h"
#include "apps/container/exporter.h"
#include "apps/container/init_scripts.h"
#include "apps/container/listeners.h"
#include "apps/container/redpanda/redpanda.h"
#include "apps/container/sample_file.h"
#include "apps/container/settings.h"
#include "apps/container/settings_files.h"
#include "apps/container/status.h"
#include "apps/container/user.h"
#include "apps/container/variable_files.h"
#include "apps/server_program.h"
#include "apps/storage_tool.h"
#include "broker/configs/live_configs.h"
#include "broker/configs/tiering_checks.h"
#include "broker/options/all_options.h"
#include "common/logging.h"
#include "common/settings/file_reader.h"
#include "common/strings/text.h"
#include "node/log_directories.h"
#include "node/object_stores/store_settings.h"
#include "node/server_config.h"
#include "security/java_properties.h"
#include "storage/files/posix_file_system.h"

namespace barnabas::apps {
namespace {

const Logger start_logger("apps.Container");

constexpr std::chrono::seconds kTimeForOtherBrokers(10);
constexpr const char* kInitScripts = "/docker-entrypoint-initdb.d";
// The file that stacks of wurstmeister/kafka and bitnami/kafka may change before the server reads it.
constexpr const char* kChangeableFile = "/opt/kafka/config/server.properties";

std::string run_command(const std::string& command) {
  std::string output;
  FILE* const pipe = ::popen(command.c_str(), "r");
  if (pipe == nullptr) return output;
  std::array<char, 512> part{};
  while (std::fgets(part.data(), part.size(), pipe) != nullptr) output += part.data();
  ::pclose(pipe);
  return std::string(trim(output));
}

// Kubernetes publishes no ports.
std::string forwarders() {
  if (std::getenv("KUBERNETES_SERVICE_HOST") != nullptr) return {};
  return forwarding_addresses(read_file_bytes("/proc/net/route").value_or(""));
}

ContainerFacts find_facts() {
  return {.host_name = node::machine_name(),
          .data_directory = data_directory(read_mounts(), "1"),
          .forwarders = forwarders(),
          .run = run_command,
          .read = [](const std::string& path) { return read_file_text(path); },
          .exists = path_exists};
}

// `file` may be null.
Result<ContainerSettings, std::string> read_environment(const OwnersFile* file) {
  ContainerFacts facts = find_facts();
  if (file != nullptr) facts.of_file = file->texts;
  std::vector<std::string> warnings;
  const auto variables = with_file_contents(process_variables(), broker::all_options(), facts, warnings);
  if (!variables) return unexpected(variables.error());
  if (const auto id = variables->find("KAFKA_BROKER_ID"); id != variables->end())
    facts.data_directory = data_directory(read_mounts(), id->second);
  follow_debezium(*variables, facts.data_directory);
  follow_parent_volume(facts.data_directory);
  auto settings = settings_of(*variables, facts, broker::all_options());
  if (!settings) return settings;
  settings->warnings.insert(settings->warnings.begin(), warnings.begin(), warnings.end());
  return settings;
}

int fail(const std::string& text) {
  start_logger.fatal(text);
  return EXIT_FAILURE;
}

void log_notes(const ContainerSettings& settings) {
  if (settings.log_level) set_log_level(*settings.log_level);
  for (const std::string& note : settings.notes) start_logger.info(note);
  for (const std::string& warning : settings.warnings) start_logger.warn(warning);
}

bool is_own_setting(std::string_view key) {
  return key.starts_with("admin.") || key.starts_with("barnabas.");
}

// The settings that only Barnabas has, for the starts at which other images read no variables.
Result<broker::ConfigTexts, std::string> read_own_variables() {
  Variables own = process_variables();
  std::erase_if(own, [](const auto& one) { return !is_own_setting(meaning_of(one.first).target); });
  ContainerFacts facts = find_facts();
  facts.forwarders.clear();
  std::vector<std::string> warnings;
  const auto variables = with_file_contents(own, broker::all_options(), facts, warnings);
  if (!variables) return unexpected(variables.error());
  auto settings = settings_of(*variables, facts, broker::all_options());
  if (!settings) return unexpected(settings.error());
  settings->warnings.insert(settings->warnings.begin(), warnings.begin(), warnings.end());
  log_notes(*settings);
  std::erase_if(settings->texts, [](const auto& one) { return !is_own_setting(one.first); });
  return std::move(settings->texts);
}

// Returns when as many brokers are there, or after some time.
void wait_for_brokers(node::Server& server, std::int32_t count) {
  const auto deadline = std::chrono::steady_clock::now() + kTimeForOtherBrokers;
  const auto are_there = [&] {
    const auto image = server.metadata().get();
    return std::ranges::count_if(image->brokers(), [](const auto& one) { return one.second->active(); }) >=
           count;
  };
  while (!are_there() && server.trouble().empty() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
}

void use_mounted_jaas_file() {
  constexpr const char* kProperty = "java.security.auth.login.config";
  const std::string path = mounted_jaas_file(path_exists);
  if (path.empty() || security::java_property(kProperty)) return;
  // JAVA_TOOL_OPTIONS, because a mistake with quotes in KAFKA_OPTS must not hide it.
  const char* const given = std::getenv("JAVA_TOOL_OPTIONS");
  ::setenv("JAVA_TOOL_OPTIONS",
           concat("-D", kProperty, "=", path, " ", given == nullptr ? "" : given).c_str(), 1);
}

// All that may name files for the server.
std::string paths_in(const node::ConfigSources& sources, const broker::ConfigTexts& texts) {
  std::error_code ignored;
  std::string all = std::filesystem::absolute(sources.properties_file.value_or("."), ignored);
  for (const auto& [key, value] : texts) all += concat(" ", value);
  for (const auto& [key, value] : sources.overrides) all += concat(" ", value);
  for (const auto& [name, value] : process_variables()) all += concat(" ", value);
  return all;
}

// Begins the quorum with these controllers, unless the directories are formatted.
int format(const node::ConfigSources& sources, const broker::ConfigTexts& texts,
           const std::string& controllers) {
  const auto id = texts.find("barnabas.cluster.id");
  if (id == texts.end()) return fail("KAFKA_INITIAL_CONTROLLERS needs the cluster's id in KAFKA_CLUSTER_ID");
  const std::vector<std::string> words{"format",
                                       "--ignore-formatted",
                                       "--cluster-id",
                                       id->second,
                                       "--config",
                                       sources.properties_file.value_or("/dev/null"),
                                       "--initial-controllers",
                                       controllers};
  const int code = run_storage_tool(words, texts);
  std::fflush(stdout);
  return code;
}

// Adds the settings in which the image differs from the program, unless they are set.
void add_defaults(node::ConfigSources& sources, const node::ServerConfig& config) {
  std::vector<std::string> warnings;
  const broker::ConfigTexts defaults{
      {"admin.listeners", "auto"},
      {"barnabas.metrics.listeners", exporter_addresses(security::java_options(), find_facts(), warnings)},
      {"barnabas.new.cluster.id", config.stack ? "" : default_cluster_id(process_variables())}};
  for (const auto& [key, value] : defaults)
    if (!value.empty() && !config.texts.contains(key)) sources.overrides.emplace_back(key, value);
  for (const std::string& warning : warnings) start_logger.warn(warning);
}

// Writes the files that health checks and scripts of bitnami/kafka give to the tools. They have passwords, so
// only the server's user may read them. The owner's files stay, and a read-only folder is no error.
void write_client_files(const broker::ConfigTexts& texts) {
  namespace fs = std::filesystem;
  constexpr std::string_view kClientFileMark =
      "# Barnabas writes this file at each start, unless you remove this line.\n";
  for (const std::string name : {"producer.properties", "consumer.properties"}) {
    const std::string path = "/opt/kafka/config/" + name, mounted = "/bitnami/kafka/config/" + name;
    if (path_exists(path) &&
        !read_file_bytes(path, FileKind::kRegular).value_or("").starts_with(kClientFileMark))
      continue;
    std::ofstream out(path);
    std::error_code error;
    fs::permissions(path, fs::perms::owner_read | fs::perms::owner_write, error);
    out << kClientFileMark;
    if (error) continue;
    if (name.starts_with("consumer") && !path_exists(mounted)) out << "group.id=test-consumer-group\n";
    for (const auto& [key, value] : texts) out << key << '=' << node::property_text(value) << '\n';
    out << read_file_bytes(mounted, FileKind::kRegular).value_or("");
  }
}

// Empty unless the node uses a folder as its object store. The server reports invalid settings.
std::string store_folder(const broker::ConfigTexts& texts) {
  const OptionRegistry registry = broker::all_options();
  const auto layers = broker::LiveConfigs(registry, texts).layers();
  if (!layers->flag("remote.log.storage.system.enable")) return {};
  const auto store =
      node::read_store_settings(broker::object_store_settings(*layers), *storage::posix_file_system(),
                                security::aws::real_surroundings());
  return store ? store->folder : std::string();
}

// The node's id, if its settings give one and show that the cluster may have other nodes.
std::optional<std::string> id_among_others(const node::ServerConfig& config) {
  const auto has = [&config](const char* key, std::string_view part) {
    return config.texts.contains(key) && config.texts.at(key).contains(part);
  };
  const bool is_known = config.stack
                            ? !config.stack->lowest_id
                            : !has("process.roles", "controller") || has("controller.quorum.voters", ",") ||
                                  has("controller.quorum.bootstrap.servers", ":");
  return is_known ? std::optional(std::string(trim(config.texts.at("node.id")))) : std::nullopt;
}

// Of `settings`, `sources` has the texts already. Ends if one of the `files` has no effect although it
// restricts access. Logs `last_words` when the server is about to serve.
int run(node::ConfigSources sources, const ContainerSettings& settings,
        const std::vector<OwnersFile>& files = {}, std::string_view last_words = {}) {
  Status status;
  use_mounted_jaas_file();
  const auto config = node::read_server_config(sources, broker::all_options());
  if (!config) return fail(config.error());
  if (std::string error = check_unused(files, sources.properties_file.value_or(""), config->texts);
      !error.empty())
    return fail(error);
  add_defaults(sources, *config);
  const std::vector<std::string> directories = node::log_directory_paths(config->texts);
  if (const std::string error = check_volumes(directories, id_among_others(*config)); !error.empty())
    return fail(error);
  const std::string store = store_folder(config->texts);
  if (const auto done = become_owner_of(directories, paths_in(sources, config->texts), store); !done)
    return fail(done.error());
  if (!settings.initial_controllers.empty() && config->texts.at("process.roles").contains("controller"))
    if (const int code = format(sources, config->texts, settings.initial_controllers); code != EXIT_SUCCESS)
      return code;
  if (!settings.of_clients.empty()) write_client_files(settings.of_clients);
  if (const auto done = run_init_scripts(kInitScripts, directories.front()); !done)
    return fail(concat("An init script has failed: ", done.error(),
                       ". Correct it. All init scripts run again at the next start"));
  const auto prepare = [&](node::Server& server) {
    status.set_running(server.addresses());
    if (!last_words.empty()) start_logger.info(last_words);
    // The topics should exist before a client creates them with other settings.
    std::int32_t replicas = 0;
    for (const services::NewTopic& topic : settings.topics)
      replicas = std::max(replicas, topic.replication_factor.value_or(1));
    if (config->stack) wait_for_brokers(server, replicas);
    return Result<void, std::string>();
  };
  return run_server(sources, prepare, [&status] { status.set_waiting(); }, settings.topics);
}

// The variables take precedence over the file, but not over the overrides.
int run_with_own_variables(node::ConfigSources sources, const std::vector<OwnersFile>& files = {}) {
  const auto own = read_own_variables();
  if (!own) return fail(own.error());
  sources.overrides.insert(sources.overrides.begin(), own->begin(), own->end());
  return run(std::move(sources), {}, files);
}

// Writes the settings of the variables to `path`, after those of the owner's `file`, which may be null.
int write_settings(const std::string& path, const std::vector<OwnersFile>& files, const OwnersFile* file) {
  auto settings = read_environment(file);
  if (!settings) return fail(settings.error());
  if (file != nullptr && file->use == OwnersFile::Use::kAlone) {
    auto own = read_own_variables();
    if (!own) return fail(own.error());
    settings->texts = std::move(*own);
  }
  broker::ConfigTexts all = settings->texts;
  if (file != nullptr) all.insert(file->texts.begin(), file->texts.end());
  if (std::string error = check_unused(files, file == nullptr ? "" : file->path, all); !error.empty())
    return fail(error);
  std::ofstream out(path, std::ios::trunc);
  const bool is_owners = file != nullptr && file->path == path;
  if (is_owners) out << file->content << (file->content.ends_with('\n') ? "" : "\n");
  out << kGeneratedMark;
  for (const auto& [key, value] : is_owners ? settings->texts : all)
    out << key << '=' << node::property_text(value) << '\n';
  out.close();
  if (!out)
    return fail(concat("cannot write the settings to ", path, ": ", std::strerror(errno),
                       ". Check that the container's user can write that file"));
  return EXIT_SUCCESS;
}

// Whether a variable stands for a key of server.properties. KAFKA_OPTS, for example, does not.
bool has_server_settings(const Variables& variables) {
  return std::ranges::any_of(variables, [](const auto& one) {
    return meaning_of(one.first).kind == VariableMeaning::Kind::kSetting;
  });
}

}  // namespace

int configure(const std::string& path) {
  const auto files = find_owners_files();
  if (!files) return fail(files.error());
  return write_settings(
      path, *files,
      path == kChangeableFile ? choose_file(*files, has_server_settings(process_variables())) : nullptr);
}

int launch(const std::string& path) {
  const auto settings = read_environment(nullptr);
  if (!settings) return fail(settings.error());
  log_notes(*settings);
  return run({.properties_file = path}, *settings);
}

int start_with_arguments(node::ConfigSources sources) {
  adapt_sample(sources);
  return run_with_own_variables(std::move(sources));
}

int start_as_redpanda(std::span<const std::string> words) {
  const auto settings = redpanda_settings(words, process_variables(), find_facts());
  if (!settings) return fail(settings.error());
  log_notes(*settings);
  auto texts = read_own_variables();
  if (!texts) return fail(texts.error());
  const auto has = [](const broker::ConfigTexts& all, const char* key, std::string_view part) {
    return all.contains(key) && all.at(key).contains(part);
  };
  if (has(*texts, "admin.listeners", ":9644") &&
      (has(settings->texts, "barnabas.redpanda.login.required", "true") ||
       has(settings->texts, "barnabas.redpanda.listeners", "https:")))
    return fail(
        "admin_api_require_auth and admin_api_tls do not guard KAFKA_ADMIN_LISTENERS. Give that variable "
        "another port than 9644");
  // Health checks call the port of the admin API, so it stays unless the variable restricts the endpoint.
  if (const auto given = texts->find("admin.listeners");
      given != texts->end() &&
      (given->second.contains(":9644") ||
       !(given->second.contains("auto") || given->second.contains("http://0.0.0.0"))))
    texts->try_emplace("barnabas.redpanda.listeners", "");
  texts->insert(settings->texts.begin(), settings->texts.end());
  node::ConfigSources sources;
  sources.overrides.assign(texts->begin(), texts->end());
  // Testcontainers waits for these words.
  return run(std::move(sources), *settings, {}, "Started Kafka API server. Successfully started Redpanda!");
}

int start_with_variables() {
  const auto files = find_owners_files();
  if (!files) return fail(files.error());
  const Variables variables = process_variables();
  const OwnersFile* file = choose_file(*files, has_server_settings(variables));
  node::ConfigSources sources;
  if (file != nullptr) {
    start_logger.info("Reading the settings in ", file->path);
    sources.properties_file = file->path;
    if (file->use == OwnersFile::Use::kAlone) return run_with_own_variables(sources, *files);
  }
  if (const auto command = variables.find("CUSTOM_INIT_SCRIPT"); command != variables.end()) {
    if (const int code = write_settings(kChangeableFile, *files, file); code != EXIT_SUCCESS) return code;
    // It may add the settings that restrict access.
    if (const int status = std::system(command->second.c_str()); status != 0)
      return fail(concat("The command in CUSTOM_INIT_SCRIPT has failed",
                         WIFEXITED(status) ? concat(" with exit code ", WEXITSTATUS(status)) : std::string(),
                         ". Correct the command"));
    return launch(kChangeableFile);
  }
  if (!has_settings(variables) && (file == nullptr || file->path == kOwnFile)) {
    sources.properties_file = kOwnFile;
    // Only clients on the host can use the file's localhost.
    if (file == nullptr) {
      sources.overrides = {{"advertised.listeners", "PLAINTEXT://:9092"},
                           {"barnabas.advertise.localhost.to", forwarders()},
                           {"log.dirs", directory_without_settings()}};
    }
    return run(sources, {}, *files);
  }
  const auto settings = read_environment(file);
  if (!settings) return fail(settings.error());
  log_notes(*settings);
  sources.overrides.assign(settings->texts.begin(), settings->texts.end());
  return run(sources, *settings, *files);
}

}  // namespace barnabas::apps
