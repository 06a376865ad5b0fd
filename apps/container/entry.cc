#include "apps/container/entry.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <future>
#include <thread>
#include <vector>

#include "apps/container/data_directory.h"
#include "apps/container/init_scripts.h"
#include "apps/container/settings.h"
#include "apps/container/settings_files.h"
#include "apps/container/user.h"
#include "apps/container/variable_files.h"
#include "apps/server_program.h"
#include "broker/options/all_options.h"
#include "common/file_reader.h"
#include "common/logging.h"
#include "common/text.h"
#include "node/log_directories.h"
#include "node/server_config.h"
#include "security/java_properties.h"

namespace barnabas::apps {
namespace {

const Logger logger("apps.Container");

constexpr int kCannotRun = 127;  // of a shell, for a program that does not exist
constexpr std::chrono::seconds kTimeForOtherBrokers(10);
constexpr const char* kOwnFile = "/etc/barnabas/server.properties";
constexpr const char* kInitScripts = "/docker-entrypoint-initdb.d";
// The file that CUSTOM_INIT_SCRIPT of wurstmeister/kafka may change before the server reads it.
constexpr const char* kChangeableFile = "/opt/kafka/config/server.properties";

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

// `file` may be null.
Result<ContainerSettings, std::string> read_environment(const OwnersFile* file) {
  ContainerFacts facts{.host_name = host_name(),
                       .run = run_command,
                       .read = [](const std::string& path) { return read_file_text(path); },
                       .exists = path_exists,
                       .of_file = file == nullptr ? broker::ConfigTexts() : file->texts};
  std::vector<std::string> warnings;
  const auto variables = with_file_contents(process_variables(), broker::all_options(), facts, warnings);
  if (!variables) return unexpected(variables.error());
  const auto id = variables->find("KAFKA_BROKER_ID");
  constexpr std::size_t kMostMountBytes = 64 << 20;
  facts.data_directory =
      data_directory(read_file_bytes("/proc/self/mountinfo", FileKind::kAny, kMostMountBytes).value_or(""),
                     id == variables->end() ? "1" : id->second);
  auto settings = settings_of(*variables, facts, broker::all_options());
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

// Creates the topics of KAFKA_CREATE_TOPICS that do not exist yet. With `has_stack`, the brokers for their
// replicas may still be starting.
Result<void, std::string> create_topics(node::Server& server, const std::vector<admin::NewTopic>& topics,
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

void use_mounted_jaas_file() {
  constexpr const char* kProperty = "java.security.auth.login.config";
  const std::string path = mounted_jaas_file(path_exists);
  if (path.empty() || security::java_property(kProperty)) return;
  // JAVA_TOOL_OPTIONS, because a mistake with quotes in KAFKA_OPTS must not hide it.
  const char* const given = std::getenv("JAVA_TOOL_OPTIONS");
  ::setenv("JAVA_TOOL_OPTIONS",
           concat("-D", kProperty, "=", path, " ", given == nullptr ? "" : given).c_str(), 1);
}

// Ends if one of the `files` has no effect although it restricts access.
int run(const CommandLine& line, const std::vector<admin::NewTopic>& topics,
        const std::vector<OwnersFile>& files = {}) {
  use_mounted_jaas_file();
  const auto config = node::read_server_config(line.settings, broker::all_options());
  if (!config) return fail(config.error());
  if (std::string error = check_unused(files, line.settings.properties_file.value_or(""), config->texts);
      !error.empty())
    return fail(error);
  const std::vector<std::string> directories = node::log_directory_paths(config->texts);
  if (const auto done = become_owner_of(directories); !done) return fail(done.error());
  if (const auto done = run_init_scripts(kInitScripts, directories.front()); !done) return fail(done.error());
  return run_server(line, [&topics, has_stack = config->stack.has_value()](node::Server& server) {
    return create_topics(server, topics, has_stack);
  });
}

// Writes the settings of the variables to `path`, after those of the owner's `file`, which may be null.
int write_settings(const std::string& path, const std::vector<OwnersFile>& files, const OwnersFile* file) {
  const auto settings = read_environment(file);
  if (!settings) return fail(settings.error());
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
  if (!out) return fail(concat("cannot write ", path, ": ", std::strerror(errno)));
  return EXIT_SUCCESS;
}

// As confluentinc/cp-kafka, which reads only variables.
int configure(const std::string& path) {
  const auto files = find_owners_files();
  return files ? write_settings(path, *files, nullptr) : fail(files.error());
}

int launch(const std::string& path) {
  const auto settings = read_environment(nullptr);
  if (!settings) return fail(settings.error());
  log_notes(*settings);
  return run({.command = Command::kServer, .settings = {path}}, settings->topics);
}

// Whether a variable stands for a key of server.properties. KAFKA_OPTS, for example, does not.
bool has_server_settings(const Variables& variables) {
  return std::ranges::any_of(variables, [](const auto& one) {
    return meaning_of(one.first).kind == VariableMeaning::Kind::kSetting;
  });
}

int start() {
  const auto files = find_owners_files();
  if (!files) return fail(files.error());
  const Variables variables = process_variables();
  const OwnersFile* file = choose_file(*files, has_server_settings(variables));
  CommandLine line{.command = Command::kServer};
  if (file != nullptr) {
    logger.info("Reading the settings in ", file->path);
    line.settings.properties_file = file->path;
    if (file->use == OwnersFile::Use::kAlone) return run(line, {}, *files);
  }
  if (const auto command = variables.find("CUSTOM_INIT_SCRIPT"); command != variables.end()) {
    if (const int code = write_settings(kChangeableFile, *files, file); code != EXIT_SUCCESS) return code;
    logger.info("CUSTOM_INIT_SCRIPT: ", run_command(command->second));
    return launch(kChangeableFile);
  }
  if (!has_settings(variables) && (file == nullptr || file->path == kOwnFile)) {
    line.settings.properties_file = kOwnFile;
    return run(line, {}, *files);
  }
  const auto settings = read_environment(file);
  if (!settings) return fail(settings.error());
  log_notes(*settings);
  line.settings.overrides.assign(settings->texts.begin(), settings->texts.end());
  return run(line, settings->topics, *files);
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
