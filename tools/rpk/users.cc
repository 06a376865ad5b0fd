// rpk security user
#include "common/strings/letter_case.h"
#include "network/http/urls.h"
#include "security/sasl/scram_keys.h"
#include "tools/framework/print.h"
#include "tools/rpk/http_api.h"

namespace barnabas::tools::rpk {
namespace {

constexpr const char* kUsersPath = "/v1/security/users";

std::string user_path(const Call& call) {
  return concat(kUsersPath, "/", http::percent_encode(call.arguments().front()));
}

std::string chosen_mechanism(const Call& call) {
  return upper_case(call.value("mechanism", "SCRAM-SHA-256"));
}

void print_user_change(const Call& call, std::string_view verb, json::Value fields) {
  const std::string& name = call.arguments().front();
  fields["user"] = name;
  print_line(call.wants_json() ? json::print(fields) : concat(verb, " user \"", name, "\"."));
}

json::Value user_body(const Call& call, const std::string& password) {
  return {
      {"username", call.arguments().front()}, {"password", password}, {"algorithm", chosen_mechanism(call)}};
}

}  // namespace

int user_create(const Call& call) {
  Call own = call;
  std::string password = call.value("new-password");
  // Beside --user, --password is that of the caller.
  if (password.empty() && call.value("user").empty()) password = own.take("password");
  const bool is_generated = password.empty();
  if (is_generated) password = as_text(security::random_salt());
  ask_api(own, "POST", kUsersPath, user_body(call, password)).required();
  json::Value fields{{"mechanism", chosen_mechanism(call)}};
  if (is_generated) fields["password"] = password;
  print_user_change(call, "Created", fields);
  if (is_generated && !call.wants_json()) print_line("Generated password:\n", password);
  return 0;
}

int user_update(const Call& call) {
  ask_api(call, "PUT", user_path(call), user_body(call, call.value("new-password"))).required();
  print_user_change(call, "Updated", {{"mechanism", chosen_mechanism(call)}});
  return 0;
}

int user_delete(const Call& call) {
  ask_api(call, "DELETE", user_path(call)).required();
  print_user_change(call, "Deleted", json::Value::object());
  return 0;
}

int user_list(const Call& call) {
  const json::Value names = ask_api(call, "GET", kUsersPath).required();
  print_line(call.wants_json() ? json::print(names) : "USERNAME");
  if (!call.wants_json())
    for (const json::Value& name : names) print_line(name.get<std::string>());
  return 0;
}

}  // namespace barnabas::tools::rpk
