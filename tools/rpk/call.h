// One call of rpk or of one of our own verbs, and the commands.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/encoding/json.h"
#include "common/function_ref.h"
#include "tools/admin/client.h"
#include "tools/admin/own_connection.h"
#include "tools/admin/settings.h"

namespace barnabas::tools::rpk {

// Ends the call with this message and exit code 1.
[[noreturn]] void refuse(std::string_view message);

// kOwn is that of our own verbs, such as `barnabas topic list`. It has other defaults, and ignores rpk's
// profiles and variables, which may name another cluster.
enum class Dialect : std::uint8_t { kRpk, kOwn };

// "-k" for a letter, and "--key" for a longer name.
std::string with_dashes(std::string_view name);

class Call {
 public:
  // `flags` has words such as "key,k=": the long name, any other names or letters, and "=" if a value
  // follows. rpk always knows its flags for the connection. Refuses others.
  Call(Arguments words, std::string_view flags, Dialect dialect = Dialect::kRpk);

  bool is_own() const { return dialect_ == Dialect::kOwn; }
  bool has(std::string_view flag) const { return flags_.contains(flag); }
  const std::vector<std::string>& arguments() const { return arguments_; }
  // Flags have their long names here.
  std::vector<std::string> values(std::string_view flag) const;
  std::string value(std::string_view flag, std::string_view otherwise = {}) const;
  // The items of all values, which have commas between them.
  std::vector<std::string> items(std::string_view flag) const;
  bool wants_json() const;
  bool is_on(std::string_view flag) const { return value(flag, "false") != "false"; }
  template <class T>
  T number(std::string_view flag, T otherwise) const {
    const auto parsed = parse_number<T>(value(flag, concat(otherwise)));
    if (!parsed) refuse(concat("invalid argument \"", value(flag), "\" for the flag --", flag));
    return *parsed;
  }

  // The settings of Kafka's clients for the flags and variables about the connection.
  Properties connection() const;
  AdminSettings admin() const { return admin_settings(connection(), std::nullopt); }

  // Kafka's ssl.* settings for the options with this prefix: "", "admin." or "registry.". None without TLS.
  Properties tls(const std::string& prefix) const;
  // An option of -X, also from its older flag, a variable or the profile; empty if it is not set.
  std::string option(const std::string& key) const;
  // Only in our own dialect.
  const OwnConnection& own() const { return own_.value(); }
  // Returns the value, which no longer counts as an option.
  std::string take(const std::string& flag);

 private:
  Dialect dialect_;
  std::optional<OwnConnection> own_;
  std::map<std::string, std::string> profile_;
  std::multimap<std::string, std::string, std::less<>> flags_;
  std::vector<std::string> arguments_;
};

// The text without what a terminal would obey: control characters and bytes that are not UTF-8 become \xNN.
// Tabs and line feeds stay.
std::string for_terminal(std::string_view text);

// Columns with two blanks between them.
void print_columns(const std::vector<std::vector<std::string>>& rows);

// An object for each row after the first, which has the headings. Columns from `first_number` on are numbers,
// or lists of them.
json::Value objects_of(const std::vector<std::vector<std::string>>& rows,
                       std::size_t first_number = SIZE_MAX);

// Prints the columns, or with --format json their objects.
void print_rows(const Call& call, const std::vector<std::vector<std::string>>& rows,
                std::size_t first_number = SIZE_MAX);

// Calls `change` for each argument, and prints a table of the outcomes. Returns the exit code.
int change_each(const Call& call, const std::string& heading,
                FunctionRef<void(AdminClient&, const std::string&)> change);

// Each returns the exit code, or throws Failure or Exit.
int acl_create(const Call& call);
int acl_list(const Call& call);
int acl_delete(const Call& call);
int user_create(const Call& call);
int user_update(const Call& call);
int user_list(const Call& call);
int user_delete(const Call& call);
int profile_create(const Call& call);
int profile_use(const Call& call);
int schema_list(const Call& call);
int schema_show(const Call& call);
int schema_create(const Call& call);
int schema_check(const Call& call);
int cluster_info(const Call& call);
int cluster_health(const Call& call);
int set_property(const Call& call);
int get_property(const Call& call);
int group_list(const Call& call);
int group_describe(const Call& call);
int group_seek(const Call& call);
int group_delete(const Call& call);
int nodes_status(const Call& call);
int nodes_rebalance(const Call& call);
int nodes_remove(const Call& call);
int nodes_safe_to_stop(const Call& call);
int nodes_cancel(const Call& call);
int nodes_throttle(const Call& call);
int topic_set_replicas(const Call& call);
int topic_add_partitions(const Call& call);
int topic_create(const Call& call);
int topic_delete(const Call& call);
int topic_list(const Call& call);
int topic_describe(const Call& call);
int topic_alter_config(const Call& call);
int topic_produce(const Call& call);
int topic_consume(const Call& call);
int topic_resend(const Call& call);
int wait_ready(const Call& call);
int wait_assigned(const Call& call);
int wait_caught_up(const Call& call);
int wait_records(const Call& call);

}  // namespace barnabas::tools::rpk
