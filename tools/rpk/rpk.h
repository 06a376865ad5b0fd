// Redpanda's command-line tool, and our own commands that share its code.
#pragma once

#include <span>
#include <string>
#include <vector>

namespace barnabas::tools {

// Returns the exit code. `own_broker` is the default of --brokers, unless it is empty.
int run_rpk(std::span<const std::string> words, const std::string& own_broker);
// The same for `barnabas topic`, `group`, `schema`, `wait` and `nodes`. `words` follow the noun and
// `implied`.
int run_own_command(const std::string& noun, std::span<const std::string> words,
                    const std::vector<std::string>& implied = {});

}  // namespace barnabas::tools
