#include "apps/container/entry.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <optional>
#include <thread>
#include <vector>

#include "apps/container/data_directory.h"
#include "apps/container/init_scripts.h"
#include "apps/container/settings.h"
#include "apps/container/user.h"
#include "apps/container/variable_files.h"
#include "apps/log_directories.h"
#include "apps/server_config.h"
#include "apps/server_program.h"
#include "broker/options/all_options.h"
#include "common/logging.h"
#include "common/text.h"
#include "security/java_properties.h"

namespace barnabas::apps {
namespace {

const Logger logger("apps.Container");

constexpr int kCannotRun = 127;  // of a shell, for a program that does not exist
constexpr std::chrono::seconds kTimeForOtherBrokers(10);
constexpr const char* kOwnFile = "/etc/barnabas/server.properties";
// A file that replaces the environment, as in bitnami/kafka, and one that the environment completes, as in
// apache/kafka.
constexpr const char* kReplacingFile = "/bitnami/kafka/config/server.properties";
constexpr const char* kSharedFile = "/mnt/shared/config/server.properties";
constexpr const char* kInitScripts = "/docker-entrypoint-initdb.d";
// The file that CUSTOM_INIT_SCRIPT of wurstmeister/kafka may change before the server reads it.
constexpr const char* kChangeableFile = "/opt/kafka/config/server.properties";

std::optional<std::string> read_file(const std::string& path) {
  std::ifstream in(path);
  if (!in) return std::nullopt;
  return std::string{std::istreambuf_iterator<char>(in), {}};
}

std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "localhost";
}

std::string run_command(const std::string& command) {
  std::string output;
  FILE* const pipe = ::popen(command.c_str(), "r");
  if (pipe == nullptr) return output;
  std::array<char, 512> part{};
  while (std::fgets(part.data(), part.size(), pipe) != nullptr) output += part.data();
  ::pclose(pipe);
  return std::string(trim(output));
}

bool exists(const char* path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

Result<ContainerSettings, std::string> read_environment() {
  std::vector<std::string> warnings;
  const Variables variables =
      with_file_contents(process_variables(), broker::all_options(), read_file, warnings);
  const auto id = variables.find("KAFKA_BROKER_ID");
  const ContainerFacts facts{.host_name = host_name(),
                             .data_directory = data_directory(read_file("/proc/self/mountinfo").value_or(""),
                                                              id == variables.end() ? "1" : id->second),
                             .run = run_command,
                             .read = read_file};
  auto settings = settings_of(variables, facts, broker::all_options());
  if (settings) settings->warnings.insert(settings->warnings.begin(), warnings.begin(), warnings.end());
  return settings;
}

int fail(const std::string& text) {
  logger.fatal(text);
  return EXIT_FAILURE;
}

void log_notes(const ContainerSettings& settings) {
  if (settings.log_level) set_log_level(*settings.log_level);
  for (const std::string& note : settings.notes) logger.info(note);
  for (const std::string& warning : settings.warnings) logger.warn(warning);
}

// Returns when as many brokers are there, or after some time.
void wait_for_brokers(Server& server, std::int32_t count) {
  const auto deadline = std::chrono::steady_clock::now() + kTimeForOtherBrokers;
  const auto are_there = [&] {
    const auto image = server.metadata().get();
    return std::ranges::count_if(image->brokers(), [](const auto& one) { return one.second->active(); }) >=
           count;
  };
  while (!are_there() && server.trouble().empty() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
}

// Creates the topics of KAFKA_CREATE_TOPICS that do not exist yet. With `has_stack`, the brokers for their
// replicas may still be starting.
Result<void, std::string> create_topics(Server& server, const std::vector<admin::NewTopic>& topics,
                                        bool has_stack) {
  for (const admin::NewTopic& topic : topics) {
    if (has_stack) wait_for_brokers(server, topic.replication_factor.value_or(1));
    std::promise<std::string> outcome;
    server.backend().create_topic(topic, [&outcome](Result<admin::TopicInfo, admin::BackendError> created) {
      outcome.set_value(created ? "created" : created.error().message);
    });
    logger.info("Topic ", topic.name, ": ", outcome.get_future().get());
  }
  return {};
}

// bitnami/kafka uses a JAAS file at these paths without KAFKA_OPTS.
void use_mounted_jaas_file() {
  constexpr const char* kProperty = "java.security.auth.login.config";
  for (const char* path :
       {"/bitnami/kafka/config/kafka_jaas.conf", "/opt/bitnami/kafka/config/kafka_jaas.conf"}) {
    if (!exists(path) || security::java_property(kProperty)) continue;
    const char* const given = std::getenv("KAFKA_OPTS");
    ::setenv("KAFKA_OPTS", concat(given == nullptr ? "" : given, " -D", kProperty, "=", path).c_str(), 1);
  }
}

int run(const CommandLine& line, const std::vector<admin::NewTopic>& topics) {
  use_mounted_jaas_file();
  const auto config = read_server_config(line, broker::all_options());
  if (!config) return fail(config.error());
  const std::vector<std::string> directories = log_directory_paths(config->texts);
  if (const auto done = become_owner_of(directories); !done) return fail(done.error());
  if (const auto done = run_init_scripts(kInitScripts, directories.front()); !done) return fail(done.error());
  return run_server(line, [&topics, has_stack = config->stack.has_value()](Server& server) {
    return create_topics(server, topics, has_stack);
  });
}

int configure(const std::string& path) {
  const auto settings = read_environment();
  if (!settings) return fail(settings.error());
  std::ofstream file(path, std::ios::trunc);
  for (const auto& [key, value] : settings->texts) file << key << '=' << property_text(value) << '\n';
  file.close();
  if (!file) return fail(concat("cannot write ", path, ": ", std::strerror(errno)));
  return EXIT_SUCCESS;
}

int launch(const std::string& path) {
  const auto settings = read_environment();
  if (!settings) return fail(settings.error());
  log_notes(*settings);
  return run({.command = Command::kServer, .properties_file = path}, settings->topics);
}

int start() {
  CommandLine line{.command = Command::kServer};
  if (exists(kReplacingFile)) {
    line.properties_file = kReplacingFile;
    return run(line, {});
  }
  const Variables variables = process_variables();
  if (const auto command = variables.find("CUSTOM_INIT_SCRIPT"); command != variables.end()) {
    if (const int code = configure(kChangeableFile); code != EXIT_SUCCESS) return code;
    logger.info("CUSTOM_INIT_SCRIPT: ", run_command(command->second));
    return launch(kChangeableFile);
  }
  if (!has_settings(variables) && !exists(kSharedFile)) {
    line.properties_file = kOwnFile;
    return run(line, {});
  }
  const auto settings = read_environment();
  if (!settings) return fail(settings.error());
  log_notes(*settings);
  if (exists(kSharedFile)) line.properties_file = kSharedFile;
  line.overrides.assign(settings->texts.begin(), settings->texts.end());
  return run(line, settings->topics);
}

// Replaces this process by a program of the container, or else by a command of this one. Returns only if that
// fails.
int execute(std::span<const std::string> words) {
  std::string self = "barnabas";
  std::vector<char*> arguments{self.data()};
  for (const std::string& word : words) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  ::execvp(arguments[1], arguments.data() + 1);
  if (errno == ENOENT) ::execv("/proc/self/exe", arguments.data());
  std::fprintf(stderr, "cannot run %s: %s\n", arguments[1], std::strerror(errno));
  return kCannotRun;
}

}  // namespace

int run_container(std::span<const std::string> words) {
  while (!words.empty() && words[0].find('=') != std::string::npos && !words[0].starts_with('-')) {
    const auto equals = words[0].find('=');
    ::setenv(words[0].substr(0, equals).c_str(), words[0].substr(equals + 1).c_str(), 1);
    words = words.subspan(1);
  }
  if (words.empty()) return start();
  // Arguments of ubuntu/kafka: [server.properties] [--override KEY=VALUE]...
  const bool has_file = words[0].ends_with(".properties");
  const bool is_server = has_file || words[0] == "--override";
  if (is_server || words[0] == "server") {
    std::vector<const char*> line;
    if (is_server) line.push_back("server");
    if (is_server && !has_file) line.push_back(kOwnFile);
    for (const std::string& word : words) line.push_back(word.c_str());
    const auto parsed = parse_command_line(line);
    if (is_server && !parsed) return fail(parsed.error());
    return parsed && parsed->command == Command::kServer ? run(*parsed, {}) : execute(words);
  }
  if (words[0] == "proxy") {
    if (const auto done = become_owner_of({}); !done) return fail(done.error());
  }
  if (words.size() == 2 && words[0] == "configure") return configure(words[1]);
  if (words.size() == 2 && words[0] == "launch") return launch(words[1]);
  return execute(words);
}

}  // namespace barnabas::apps
