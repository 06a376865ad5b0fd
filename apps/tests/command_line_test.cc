#include "apps/command_line.h"

#include <re2/re2.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <set>

#include "apps/server_program.h"
#include "common/settings/file_reader.h"

namespace barnabas::apps {
namespace {

using testing::HasSubstr;
using testing::Not;

struct Ended {
  int code = -1;  // -1: by a signal
  std::string output;
};

// Runs the program in a child process, because commands change the log and the signal handling of their
// process.
Ended run_words(std::vector<std::string> words, std::string program = "barnabas") {
  std::vector<char*> pointers{program.data()};
  for (std::string& word : words) pointers.push_back(word.data());
  int ends[2];
  EXPECT_EQ(::pipe(ends), 0);
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child == 0) {
    ::alarm(20);
    for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) ::dup2(ends[1], stream);
    const int code = run_program(pointers);
    std::fflush(nullptr);
    ::_exit(code);
  }
  ::close(ends[1]);
  Ended ended;
  char part[4096];
  for (ssize_t count = 0; (count = ::read(ends[0], part, sizeof part)) > 0;)
    ended.output.append(part, static_cast<std::size_t>(count));
  ::close(ends[0]);
  int status = 0;
  ::waitpid(child, &status, 0);
  if (WIFEXITED(status)) ended.code = WEXITSTATUS(status);
  return ended;
}

// The first line of the error, without its list of known options.
std::string refusal_of(std::vector<std::string> words) {
  const Ended ended = run_words(std::move(words));
  EXPECT_GT(ended.code, 0) << ended.output;
  return ended.output.substr(0, std::min(ended.output.find('\n'), ended.output.find("'. ")));
}

std::set<std::string> options_in(std::string_view text) {
  static const RE2 option("(?:^|[ (\\[])(--[a-z][a-z-]*)");
  std::set<std::string> found;
  re2::StringPiece rest(text.data(), text.size());
  for (std::string name; RE2::FindAndConsume(&rest, option, &name);) found.insert(name);
  return found;
}

TEST(Commands, HaveDifferentNames) {
  for (const Command& command : all_commands())
    EXPECT_EQ(std::ranges::count(all_commands(), command.name, &Command::name), 1) << command.name;
}

TEST(Commands, AreInTheUsageTheManualPageAndTheCompletions) {
  for (const Command& command : all_commands()) {
    if (command.summary.empty()) continue;
    EXPECT_THAT(usage(), HasSubstr(concat("barnabas ", command.name)));
    const std::string_view name = command.name.substr(command.name.find_first_not_of('-'));
    std::string page = read_file_text("dev.d/packaging/barnabas.1", FileKind::kAny).value();
    std::erase(page, '\\');
    EXPECT_THAT(page, HasSubstr(name));
    EXPECT_THAT(split(run_words({"complete", ""}).output, '\n'), testing::Contains(command.name));
  }
}

TEST(Program, CompletesVerbsOptionsAndSettings) {
  const auto offered = [](std::string_view line) {
    return run_words(split(concat("complete ", line), ' ')).output;
  };
  EXPECT_EQ(offered("server --"), "--help\n--override\n");
  EXPECT_EQ(offered("server --override node.i"), "node.id=\n");
  EXPECT_EQ(offered("storage r"), "random-uuid\nrestore\n");
  EXPECT_EQ(offered("export --topic a --wh"), "--where\n");
  EXPECT_EQ(offered("topic consume orders --fo"), "--follow\n--format\n");
  EXPECT_EQ(offered("nodes remove 3 --d"), "--dry-run\n");
  EXPECT_EQ(offered("topics --cr"), "--create\n");
  EXPECT_EQ(offered("metadata-quorum de"), "describe\n");
  EXPECT_EQ(offered("metadata-quorum describe --st"), "--status\n");
  for (const char* line : {"proxy ", "storage check ", "container --", "unknown --"})
    EXPECT_EQ(offered(line), "") << line;
}

TEST(Program, SuggestsASimilarName) {
  EXPECT_EQ(
      run_words({"docter"}).output,
      "barnabas: unknown command 'docter'. Did you mean 'doctor'?\nbarnabas --help lists the commands.\n");
  EXPECT_THAT(run_words({"consumer-grops"}).output, HasSubstr("Did you mean 'consumer-groups'?"));
  EXPECT_THAT(run_words({"export", "--topci=a"}).output, HasSubstr("Did you mean '--topic'?"));
}

TEST(Program, RowsOfNounsHaveAllVerbs) {
  for (const char* noun : {"topic", "group", "schema", "wait", "nodes"}) {
    std::string known;
    ASSERT_TRUE(RE2::PartialMatch(run_words({noun, "x"}).output, "Known verbs: ([^.]*)", &known));
    EXPECT_THAT(split(trim(run_words({"complete", noun, ""}).output), '\n'),
                testing::UnorderedElementsAreArray(split(known, ',')));
  }
}

TEST(Program, KafkasToolsKeepTheExitCodeOfTheirHelp) {
  EXPECT_EQ(run_words({"console-consumer", "--help"}).code, 1);
}

// The rows that take arguments.
class CommandTest : public testing::TestWithParam<std::string> {
 protected:
  const Command& command() const { return *std::ranges::find(all_commands(), GetParam(), &Command::name); }
  // The first words of a command line. Without its option, `cluster` would be Kafka's tool.
  std::vector<std::string> line(std::vector<std::string> rest) const {
    if (GetParam() == "cluster") rest.insert(rest.begin(), "--nodes=1");
    if (GetParam() == "topic" || GetParam() == "group" || GetParam() == "schema")
      rest.insert(rest.begin(), "list");
    if (GetParam() == "wait") rest.insert(rest.begin(), "records");
    if (GetParam() == "nodes") rest.insert(rest.begin(), "rebalance");
    rest.insert(rest.begin(), GetParam());
    return rest;
  }
};

TEST_P(CommandTest, HelpHasTheOptionsOfTheUsage) {
  const Ended help = run_words(line({"--help"}));
  EXPECT_EQ(help.code, 0);
  EXPECT_EQ(run_words({GetParam(), "-h"}).code, 0);
  EXPECT_THAT(options_in(help.output), testing::IsSupersetOf(options_in(command().arguments)));
}

// The last option is unknown, so that no command line starts anything.
TEST_P(CommandTest, AcceptsItsOptionsButNoAbbreviation) {
  const std::set<std::string> options = options_in(
      GetParam() == "server" ? std::string(command().arguments) : run_words(line({"--help"})).output);
  ASSERT_FALSE(options.empty());
  for (const std::string& option : options) {
    if (option == "--scram-user") continue;  // is the whole command line
    EXPECT_THAT(refusal_of(line({option, "1", "--unheard-of"})), HasSubstr("unheard-of")) << option;
    EXPECT_THAT(refusal_of(line({option.substr(0, option.size() - 1), "1", "--unheard-of"})),
                Not(HasSubstr("unheard-of")))
        << option;
  }
}

TEST_P(CommandTest, TakesARegistryIfItReadsRecords) {
  const std::set<std::string> readers{"proxy",   "rest-proxy", "console", "export", "import", "produce",
                                      "consume", "tail",       "schema",  "wait",   "seed"};
  EXPECT_EQ(refusal_of(line({"--schema-registry=x", "--unheard-of"})).contains("unheard-of"),
            readers.contains(GetParam()));
}

TEST_P(CommandTest, TakesTheShortOptionForBrokers) {
  const std::set<std::string> without_brokers{"server", "cluster", "storage"};
  EXPECT_EQ(refusal_of(line({"-b", "x", "--unheard-of"})).contains("unheard-of"),
            !without_brokers.contains(GetParam()));
}

std::vector<std::string> commands_with_arguments() {
  std::vector<std::string> names;
  for (const Command& command : all_commands())
    if (!command.arguments.empty()) names.emplace_back(command.name);
  return names;
}
INSTANTIATE_TEST_SUITE_P(Rows, CommandTest, testing::ValuesIn(commands_with_arguments()));

TEST(Program, ShowsHelpWithoutArguments) {
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{}, {"--help"}, {"-h"}, {"help"}, {"server", "--help"}}) {
    const Ended ended = run_words(words);
    EXPECT_EQ(ended.code, 0);
    EXPECT_EQ(ended.output, usage());
  }
}

TEST(Program, ErrorsNameTheProblem) {
  const auto error = [](std::vector<std::string> words) {
    const Ended ended = run_words(std::move(words));
    EXPECT_EQ(ended.code, kBadUsage);
    return ended.output;
  };
  EXPECT_THAT(error({"serve"}), HasSubstr("unknown command 'serve'"));
  EXPECT_THAT(error({"server", "--overide", "a=1"}),
              HasSubstr("unknown option '--overide'. Did you mean '--override'?"));
  EXPECT_THAT(error({"server", "-override", "a"}), HasSubstr("unknown option '-override'"));
  EXPECT_THAT(error({"server", "--override"}), HasSubstr("--override needs KEY=VALUE after it"));
  EXPECT_THAT(error({"server", "--override="}), HasSubstr("--override needs KEY=VALUE, not ''"));
  EXPECT_THAT(error({"server", "--override", "a"}), HasSubstr("--override needs KEY=VALUE, not 'a'"));
  EXPECT_THAT(error({"server", "--override", "=a"}), HasSubstr("--override needs KEY=VALUE, not '=a'"));
  EXPECT_THAT(error({"server", "a", "b"}), HasSubstr("a second properties file 'b'"));
  EXPECT_THAT(error({"topic", "cosnume"}), HasSubstr("Did you mean 'consume'?"));
  EXPECT_THAT(error({"topic", "consume", "--folow"}), HasSubstr("Did you mean '--follow'?"));
  EXPECT_THAT(error({"topic", "consume", "-fn5"}), HasSubstr("-f takes no value"));
  EXPECT_THAT(error({"topic", "produce", "a", "b"}), HasSubstr("unexpected argument 'b'"));
  EXPECT_THAT(error({"nodes", "remove"}), HasSubstr("ID is missing"));
  EXPECT_THAT(error({"topic", "set-replicas", "a"}), HasSubstr("--replicas is missing"));
  EXPECT_THAT(error({"group", "seek"}), HasSubstr("the name of a group is missing"));
  EXPECT_THAT(error({"proxy", "--check=false"}), HasSubstr("unknown option '--check=false'"));
}

TEST(Program, OptionsTellTheCommandClusterFromTheTool) {
  EXPECT_THAT(refusal_of({"cluster", "--nodes", "0"}), HasSubstr("barnabas cluster: --nodes needs a number"));
  EXPECT_THAT(refusal_of({"cluster", "--port=x"}), HasSubstr("barnabas cluster: --port needs a port"));
  EXPECT_THAT(refusal_of({"cluster", "cluster-id"}), HasSubstr("kafka-cluster"));
  EXPECT_THAT(refusal_of({"cluster"}), HasSubstr("kafka-cluster"));
  EXPECT_THAT(run_words({"cluster", "--help"}).output,
              testing::AllOf(HasSubstr("--nodes"), HasSubstr("cluster-id")));
  EXPECT_THAT(run_words({"--nodes", "0"}, "bin/kafka-cluster.sh").output, HasSubstr("unrecognized"));
}

TEST(Program, IsTheStorageToolUnderItsName) {
  for (const char* link : {"kafka-storage", "/opt/kafka/bin/kafka-storage.sh"})
    EXPECT_THAT(run_words({"random-uuid"}, link).output, testing::MatchesRegex("[A-Za-z0-9_-]{22}\n"));
}

TEST(ServerArguments, AreAFileAndOverridesInAnyOrder) {
  using testing::Pair;
  const std::vector<std::string> words{"--override",       "a=1",        "server.properties",
                                       "--override=b=x=y", "--override", "c="};
  const auto sources = read_server_arguments(words);
  ASSERT_TRUE(sources) << sources.error();
  EXPECT_EQ(sources->properties_file, "server.properties");
  EXPECT_THAT(sources->overrides, testing::ElementsAre(Pair("a", "1"), Pair("b", "x=y"), Pair("c", "")));
  EXPECT_FALSE(read_server_arguments({})->properties_file.has_value());
}

}  // namespace
}  // namespace barnabas::apps
