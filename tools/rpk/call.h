// One call of rpk, and the commands.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/function_ref.h"
#include "tools/admin/client.h"
#include "tools/admin/settings.h"

namespace barnabas::tools::rpk {

// Ends the call with this message and exit code 1.
[[noreturn]] void refuse(std::string_view message);

class Call {
 public:
  // `flags` has words such as "key,k=": the long name, the letter if there is one, and "=" if a value
  // follows. The flags for the connection are always known. Refuses others.
  Call(Arguments words, std::string_view flags);

  const std::vector<std::string>& arguments() const { return arguments_; }
  // Flags have their long names here.
  std::vector<std::string> values(std::string_view flag) const;
  std::string value(std::string_view flag, std::string_view otherwise = {}) const;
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

 private:
  std::string option(std::string_view flag, std::string_view key, const char* old_variable) const;

  std::multimap<std::string, std::string, std::less<>> flags_;
  std::vector<std::string> arguments_;
};

// Columns with two blanks between them.
void print_columns(const std::vector<std::vector<std::string>>& rows);

// Calls `change` for each argument, and prints a table of the outcomes. Returns the exit code.
int change_each(const Call& call, const std::string& heading,
                FunctionRef<void(AdminClient&, const std::string&)> change);

// Each returns the exit code, or throws Failure or Exit.
int cluster_info(const Call& call);
int cluster_health(const Call& call);
int set_property(const Call& call);
int get_property(const Call& call);
int group_list(const Call& call);
int group_describe(const Call& call);
int group_delete(const Call& call);
int topic_add_partitions(const Call& call);
int topic_create(const Call& call);
int topic_delete(const Call& call);
int topic_list(const Call& call);
int topic_describe(const Call& call);
int topic_alter_config(const Call& call);
int topic_produce(const Call& call);
int topic_consume(const Call& call);

}  // namespace barnabas::tools::rpk
