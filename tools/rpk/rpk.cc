#include "tools/rpk/rpk.h"

#include <algorithm>
#include <cstdlib>

#include "tools/framework/print.h"
#include "tools/rpk/call.h"
#include "tools/tools.h"

namespace barnabas::tools {
namespace {

struct RpkCommand {
  std::string_view name;
  std::string_view flags;  // as for rpk::Call
  std::size_t least_arguments;
  int (*run)(const rpk::Call&);
};

int print_version(const rpk::Call&) {
  print_line("rpk of Barnabas");
  return 0;
}

constexpr RpkCommand kRpkCommands[] = {
    {"cluster info", "", 0, rpk::cluster_info},
    {"cluster metadata", "", 0, rpk::cluster_info},
    {"cluster status", "", 0, rpk::cluster_info},
    {"cluster health", "watch,w exit-when-healthy,e", 0, rpk::cluster_health},
    {"cluster config set", "no-confirm", 1, rpk::set_property},
    {"cluster config get", "", 1, rpk::get_property},
    {"group list", "states,s=", 0, rpk::group_list},
    {"group ls", "states,s=", 0, rpk::group_list},
    {"group describe", "", 1, rpk::group_describe},
    {"group delete", "", 1, rpk::group_delete},
    {"topic add-partitions", "num,n= force,f", 1, rpk::topic_add_partitions},
    {"topic create", "partitions,p= replicas,r= topic-config,c= config= if-not-exists dry,d", 1,
     rpk::topic_create},
    {"topic delete", "", 1, rpk::topic_delete},
    {"topic list", "internal,i", 0, rpk::topic_list},
    {"topic ls", "internal,i", 0, rpk::topic_list},
    {"topic describe", "print-summary,s print-configs,c print-partitions,p print-all,a", 1,
     rpk::topic_describe},
    {"topic alter-config", "set,s= delete,d= no-confirm", 1, rpk::topic_alter_config},
    {"topic produce",
     "key,k= header,H= format,f= output-format,o= partition,p= compression,z= acks= tombstone,Z "
     "max-message-bytes= allow-auto-topic-creation",
     1, rpk::topic_produce},
    {"topic consume",
     "num,n= offset,o= partitions,p= group,g= format,f= read-committed pretty-print meta-only", 1,
     rpk::topic_consume},
    {"version", "", 0, print_version},
};

int run_rpk_words(Arguments given) {
  // Flags for the connection may come before the command.
  std::vector<std::string> words(given.begin(), given.end());
  std::size_t flags = 0;
  while (flags + 1 < words.size() && words[flags].starts_with('-'))
    flags += words[flags].contains('=') || words[flags] == "-v" ? 1 : 2;
  std::ranges::rotate(words, words.begin() + static_cast<std::ptrdiff_t>(flags));
  for (const RpkCommand& command : kRpkCommands) {
    const std::vector<std::string> name = split(command.name, ' ');
    if (std::ranges::mismatch(name, words).in1 != name.end()) continue;
    const rpk::Call call(Arguments(words).subspan(name.size()), command.flags);
    if (call.arguments().size() < command.least_arguments)
      rpk::refuse(concat(command.name, " needs an argument"));
    return command.run(call);
  }
  std::vector<std::string_view> names{"redpanda start"};
  for (const RpkCommand& command : kRpkCommands) names.push_back(command.name);
  rpk::refuse(concat("this rpk has no command \"", joined(given, " "), "\". It has: ", joined(names, ", ")));
}

}  // namespace

int run_rpk(std::span<const std::string> words, const std::string& own_broker) {
  if (!own_broker.empty()) ::setenv("BARNABAS_TOOLS_BOOTSTRAP", own_broker.c_str(), 0);
  const Tool tool{"rpk", {}, {}, run_rpk_words};
  return run({&tool, {words.begin(), words.end()}});
}

}  // namespace barnabas::tools
