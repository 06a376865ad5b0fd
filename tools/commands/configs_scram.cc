// The SCRAM credentials of users.
#include <algorithm>

#include "client/admin/users.h"
#include "tools/admin/misspellings.h"
#include "tools/commands/configs.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

constexpr std::string_view kMechanisms[] = {"SCRAM-SHA-256", "SCRAM-SHA-512"};
constexpr int kMinIterations = 4096;
constexpr int kMaxIterations = 16384;

security::ScramHash hash_of(std::string_view mechanism) {
  return mechanism == kMechanisms[0] ? security::ScramHash::kSha256 : security::ScramHash::kSha512;
}

struct Credential {
  int iterations = kMinIterations;
  std::string_view password;
};

// "iterations=8192,password=secret" or "password=secret"
Credential parse_credential(std::string_view mechanism, std::string_view text) {
  const auto refuse = [](std::string message) { throw illegal_argument(message); };
  const auto refuse_property = [&] {
    std::string constant(mechanism);  // Kafka prints the name of its constant
    std::ranges::replace(constant, '-', '_');
    refuse(concat("Invalid credential property ", constant, "=", text));
  };
  constexpr std::string_view kIterations = "iterations=";
  constexpr std::string_view kPassword = "password=";
  Credential credential;
  std::string_view rest = text;
  if (rest.starts_with(kIterations)) {
    const auto comma = rest.find(',');
    const auto number = parse_number<int>(rest.substr(kIterations.size(), comma - kIterations.size()));
    if (comma == std::string_view::npos || !number) refuse_property();
    if (*number != -1) credential.iterations = *number;
    rest.remove_prefix(comma + 1);
  }
  if (!rest.starts_with(kPassword)) refuse_property();
  credential.password = rest.substr(kPassword.size());
  if (credential.iterations < kMinIterations) {
    refuse(concat("Iterations ", credential.iterations, " is less than the minimum ", kMinIterations,
                  " required for ", mechanism));
  }
  if (credential.iterations > kMaxIterations) {
    throw Failure(protocol::ErrorCode::kUnacceptableCredential, "Too many iterations");
  }
  return credential;
}

}  // namespace

bool is_scram(std::string_view config) {
  return std::ranges::find(kMechanisms, config) != std::end(kMechanisms);
}

std::string stored_credential(std::string_view mechanism, std::string_view text) {
  const Credential credential = parse_credential(mechanism, text);
  return security::scram_keys_text(
      security::make_scram_keys(hash_of(mechanism), credential.password, credential.iterations));
}

void print_scram_credentials(AdminClient& admin, const std::vector<std::string>& users) {
  for (const client::ScramUser& user : admin.call(client::describe_users(users))) {
    std::vector<std::string> parts;
    for (const auto& [mechanism, count] : user.iterations)
      parts.push_back(concat(mechanism, "=iterations=", count));
    print_line("SCRAM credential configs for user-principal '", user.name, "' are ", joined(parts, ", "));
  }
}

void alter_scram_credentials(AdminClient& admin, const std::string& user, const ConfigChanges& changes) {
  std::vector<client::CredentialChange> all;
  for (const std::string& mechanism : changes.removed) all.push_back({hash_of(mechanism)});
  for (const auto& [mechanism, text] : changes.set) {
    const Credential credential = parse_credential(mechanism, text);
    all.push_back({hash_of(mechanism), std::string(credential.password), credential.iterations});
  }
  admin.call(client::alter_credentials(user, all));
  if (!changes.set.empty()) warn_of_misspelling(client::misspelling_in_user(user));
}

}  // namespace barnabas::tools
