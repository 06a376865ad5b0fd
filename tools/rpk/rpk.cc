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
  std::string_view shared_flags = {};
};

constexpr std::string_view kAclFlags =
    "allow-principal= allow-host= deny-principal= deny-host= topic= group= transactional-id= cluster "
    "operation= resource-pattern-type=";

int print_version(const rpk::Call&) {
  print_line("rpk of Barnabas");
  return 0;
}

constexpr RpkCommand kRpkCommands[] = {
    {"cluster info", "print-brokers,b format=", 0, rpk::cluster_info},
    {"cluster metadata", "print-brokers,b format=", 0, rpk::cluster_info},
    {"cluster status", "print-brokers,b format=", 0, rpk::cluster_info},
    {"cluster health", "watch,w exit-when-healthy,e format=", 0, rpk::cluster_health},
    {"cluster config set", "no-confirm", 1, rpk::set_property},
    {"cluster config get", "", 1, rpk::get_property},
    {"group list", "states,s= format=", 0, rpk::group_list},
    {"group describe", "print-summary,s format=", 1, rpk::group_describe},
    {"group delete", "format=", 1, rpk::group_delete},
    {"group seek", "to= to-group= topics= allow-new-topics format=", 1, rpk::group_seek},
    {"profile create", "set,s= from-profile= description,d=", 1, rpk::profile_create},
    {"profile use", "", 1, rpk::profile_use},
    {"registry schema create", "schema= type= references= format=", 1, rpk::schema_create},
    {"security acl create", "", 0, rpk::acl_create, kAclFlags},
    {"security acl list", "format=", 0, rpk::acl_list, kAclFlags},
    {"security acl delete", "dry,d no-confirm format=", 0, rpk::acl_delete, kAclFlags},
    {"security user create", "new-username= new-password,p= mechanism= format=", 1, rpk::user_create},
    {"security user update", "new-password= mechanism= format=", 1, rpk::user_update},
    {"security user list", "format=", 0, rpk::user_list},
    {"security user delete", "delete-username= format=", 1, rpk::user_delete},
    {"topic add-partitions", "num,n= force,f format=", 1, rpk::topic_add_partitions},
    {"topic create", "partitions,p= replicas,r= topic-config,c= config= if-not-exists dry,d format=", 1,
     rpk::topic_create},
    {"topic delete", "format=", 1, rpk::topic_delete},
    {"topic list", "internal,i detailed,d format=", 0, rpk::topic_list},
    {"topic describe", "print-summary,s print-configs,c print-partitions,p print-all,a format=", 1,
     rpk::topic_describe},
    {"topic alter-config", "set,s= delete,d= no-confirm format=", 1, rpk::topic_alter_config},
    {"topic produce",
     "key,k= header,H= format,f= output-format,o= partition,p= compression,z= acks= tombstone,Z "
     "max-message-bytes= allow-auto-topic-creation",
     1, rpk::topic_produce},
    {"topic consume",
     "num,n= offset,o= partitions,p= group,g= format,f= read-committed pretty-print meta-only", 1,
     rpk::topic_consume},
    {"version", "", 0, print_version},
};

// "acl user" and "acl" are older names, and "ls" is short for "list".
void use_current_names(std::vector<std::string>& words) {
  if (words.size() < 2) return;
  if (words[0] == "acl") words.insert(words.begin(), "security");
  if (words.size() > 2 && words[1] == "acl" && words[2] == "user") words.erase(words.begin() + 1);
  if (const std::size_t verb = words[0] == "security" ? 2 : 1; verb < words.size() && words[verb] == "ls")
    words[verb] = "list";
}

int run_rpk_words(Arguments given) {
  // Flags for the connection may come before the command.
  std::vector<std::string> words(given.begin(), given.end());
  std::size_t flags = 0;
  while (flags + 1 < words.size() && words[flags].starts_with('-'))
    flags += words[flags].contains('=') || words[flags] == "-v" ? 1 : 2;
  std::ranges::rotate(words, words.begin() + static_cast<std::ptrdiff_t>(flags));
  use_current_names(words);
  for (const RpkCommand& command : kRpkCommands) {
    const std::vector<std::string> name = split(command.name, ' ');
    if (std::ranges::mismatch(name, words).in1 != name.end()) continue;
    const rpk::Call call(Arguments(words).subspan(name.size()),
                         concat(command.flags, " ", command.shared_flags));
    if (call.arguments().size() < command.least_arguments)
      rpk::refuse(concat(command.name, " needs an argument"));
    // A wrong format must end the call before it changes anything.
    if (command.flags.ends_with("format=")) call.wants_json();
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
