// The commands of the program, and what they share to read their arguments.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/framework/options.h"

namespace barnabas::apps {

inline constexpr int kBadUsage = 2;  // the exit code for a wrong command line

struct Command {
  std::string_view name;
  std::string_view arguments;
  std::string_view summary;                // empty: the usage does not list the command
  int (*run)(tools::Arguments arguments);  // gets the words after the name; returns the exit code
};

std::span<const Command> all_commands();
// Those of the commands and tools that the usage lists.
std::vector<std::string_view> command_names();

// Runs the command or the tool that the words of main() name. Returns the exit code.
int run_program(std::span<char* const> words);

std::string usage();
// Whether one of the words is --help or -h.
bool asks_for_help(tools::Arguments arguments);
// These two return the exit code.
int print_text(std::string_view text);
int refuse_usage(std::string_view program, std::string_view error, std::string_view usage);

inline constexpr tools::Option kOverride{"override", "KEY=VALUE", {}};
// The values of kOverride in their order. The error is a sentence for the user.
Result<std::vector<std::pair<std::string, std::string>>, std::string> overrides_of(
    const tools::Options& options);

}  // namespace barnabas::apps
