// The SCRAM credentials of users.
#include <algorithm>

#include "protocol/messages/alter_user_scram_credentials_request.h"
#include "protocol/messages/alter_user_scram_credentials_response.h"
#include "protocol/messages/describe_user_scram_credentials_request.h"
#include "protocol/messages/describe_user_scram_credentials_response.h"
#include "security/sasl/scram.h"
#include "tools/commands/configs.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

constexpr std::string_view kMechanisms[] = {"SCRAM-SHA-256", "SCRAM-SHA-512"};  // 1 and 2 in requests
constexpr int kFewestIterations = 4096;
constexpr int kMostIterations = 16384;

std::int8_t number_of(std::string_view mechanism) {
  return mechanism == kMechanisms[0] ? 1 : 2;
}

security::ScramHash hash_of(std::string_view mechanism) {
  return mechanism == kMechanisms[0] ? security::ScramHash::kSha256 : security::ScramHash::kSha512;
}

struct Credential {
  int iterations = kFewestIterations;
  std::string_view password;
};

// "iterations=8192,password=secret" or "password=secret"
Credential parse_credential(std::string_view mechanism, std::string_view text) {
  const auto refuse = [](std::string message) {
    throw Failure(std::string(kIllegalArgument), std::move(message));
  };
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
  if (credential.iterations < kFewestIterations) {
    refuse(concat("Iterations ", credential.iterations, " is less than the minimum ", kFewestIterations,
                  " required for ", mechanism));
  }
  if (credential.iterations > kMostIterations) {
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
  protocol::DescribeUserScramCredentialsRequest request;
  for (const std::string& user : users) request.users->emplace_back().name = user;
  const auto response = admin.ask<protocol::DescribeUserScramCredentialsResponse>(
      "describeUserScramCredentials", kAnyNode, request);
  throw_if_error(response.error_code, response.error_message);
  for (const auto& result : response.results) {
    const auto code = protocol::error_from_wire(result.error_code);
    if (code == protocol::ErrorCode::kResourceNotFound) continue;  // a user without credentials
    throw_if_error(result.error_code, result.error_message);
    std::vector<std::string> parts;
    for (const auto& info : result.credential_infos) {
      const std::string_view mechanism = info.mechanism == 1 || info.mechanism == 2
                                             ? kMechanisms[static_cast<std::size_t>(info.mechanism) - 1]
                                             : "UNKNOWN";
      parts.push_back(concat(mechanism, "=iterations=", info.iterations));
    }
    print_line("SCRAM credential configs for user-principal '", result.user, "' are ", joined(parts, ", "));
  }
}

void alter_scram_credentials(AdminClient& admin, const std::string& user, const ConfigChanges& changes) {
  protocol::AlterUserScramCredentialsRequest request;
  for (const std::string& mechanism : changes.removed) {
    auto& deletion = request.deletions.emplace_back();
    deletion.name = user;
    deletion.mechanism = number_of(mechanism);
  }
  for (const auto& [mechanism, text] : changes.set) {
    const Credential credential = parse_credential(mechanism, text);
    auto& upsertion = request.upsertions.emplace_back();
    upsertion.name = user;
    upsertion.mechanism = number_of(mechanism);
    upsertion.iterations = credential.iterations;
    upsertion.salt = security::random_salt();
    upsertion.salted_password = security::salted_password(hash_of(mechanism), credential.password,
                                                          upsertion.salt, credential.iterations);
  }
  const auto response = admin.ask<protocol::AlterUserScramCredentialsResponse>("alterUserScramCredentials",
                                                                               kController, request);
  for (const auto& result : response.results) throw_if_error(result.error_code, result.error_message);
}

}  // namespace barnabas::tools
