// kafka-delegation-tokens
#include <algorithm>
#include <charconv>
#include <chrono>
#include <ctime>

#include "client/admin/tokens.h"
#include "common/encoding/base64.h"
#include "tools/admin/client.h"
#include "tools/commands/commands.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

constexpr std::string_view kBase64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

Syntax tokens_syntax() {
  return connecting(
      "Creates, renews, expires and describes delegation tokens.",
      {{"create", {}, "Create a token."},
       {"renew", {}, "Let a token expire later."},
       {"expire", {}, "Let a token expire earlier."},
       {"describe", {}, "Print tokens."},
       {"owner-principal", "type:name",
        "With --create: the owner of the token. With --describe: only tokens of this owner; may be repeated.",
        true},
       {"renewer-principal", "type:name", "With --create: who may renew the token; may be repeated.", true},
       {"max-life-time-period", "milliseconds",
        "With --create: the longest lifetime of the token; -1 for the broker's default.", true, true},
       {"renew-time-period", "milliseconds",
        "With --renew: how long the token is valid from now on; -1 for the broker's default.", true, true},
       {"expiry-time-period", "milliseconds",
        "With --expire: how long the token is valid from now on; -1 to end it at once.", true, true},
       {"hmac", "text", "With --renew and --expire: the token's HMAC.", true}});
}

void check_tokens(const Options& options) {
  constexpr std::string_view kActions[] = {"create", "renew", "expire", "describe"};
  if (std::ranges::count_if(kActions, [&](std::string_view action) { return options.has(action); }) != 1)
    options.refuse("Command must include exactly one action: --create, --renew, --expire or --describe");
  require_servers(options);
  options.require({"command-config"});
  if (options.has("create")) options.require({"max-life-time-period"});
  if (options.has("renew")) options.require({"hmac", "renew-time-period"});
  if (options.has("expire")) options.require({"hmac", "expiry-time-period"});
  options.forbid("create", {"hmac", "renew-time-period", "expiry-time-period"});
  options.forbid("renew",
                 {"renewer-principal", "max-life-time-period", "expiry-time-period", "owner-principal"});
  options.forbid("expire", {"renew", "max-life-time-period", "renew-time-period", "owner-principal"});
  options.forbid("describe", {"renew-time-period", "max-life-time-period", "hmac", "expiry-time-period"});
}

client::TokenPrincipals principals(const Options& options, std::string_view option) {
  client::TokenPrincipals out;
  for (const std::string& value : options.values(option)) {
    const std::string text(trim(value));
    const std::size_t colon = text.find(':');
    if (colon == std::string::npos) {
      throw illegal_argument("expected a string in format principalType:principalName but got ", text);
    }
    out.push_back({text.substr(0, colon), text.substr(colon + 1)});
  }
  return out;
}

std::int64_t period(const Options& options, std::string_view option) {
  if (const auto value = options.values(option).empty() ? std::nullopt : options.number<std::int64_t>(option))
    return *value;
  throw option_failure("OptionMissingRequiredArgumentException",
                       concat("Option ", option, " requires an argument"));
}

// The time in the local zone, as "2026-12-31T23:59".
std::string minutes_of(std::int64_t milliseconds) {
  const std::time_t seconds =
      std::chrono::floor<std::chrono::seconds>(std::chrono::milliseconds(milliseconds)).count();
  std::tm local{};
  ::localtime_r(&seconds, &local);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M", &local)};
}

std::string hexadecimal(unsigned value) {
  char digits[8];
  return {digits, std::to_chars(digits, digits + sizeof digits, value, 16).ptr};
}

Buffer parse_hmac(const std::string& text) {
  std::string padded = text;
  if (!padded.ends_with('='))
    while (padded.size() % 4 != 0) padded += '=';
  if (auto hmac = base64_decode(padded, Base64::kStandard)) return std::move(*hmac);
  const std::size_t end = std::min(text.size(), text.find_first_not_of(kBase64));
  std::string reason = "Input byte array has wrong 4-byte ending unit";
  if (end < text.size() && text[end] != '=')
    reason = concat("Illegal base64 character ", hexadecimal(static_cast<unsigned char>(text[end])));
  throw illegal_argument(reason);
}

void print_tokens(const std::vector<client::DelegationToken>& tokens) {
  const auto print_row = [](const Row& row) {
    print_line("\n", aligned(row, {15, 30, 15, 15, 25, 15, 15, 15}));
  };
  print_row({"TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"});
  for (const client::DelegationToken& token : tokens) {
    print_row({token.id, base64_encode(token.hmac, Base64::kStandard), token.owner.to_string(),
               token.requester.to_string(), concat("[", joined(token.renewers, ", "), "]"),
               minutes_of(token.issued), minutes_of(token.expires), minutes_of(token.last)});
  }
}

void create_token(AdminClient& admin, const Options& options) {
  const auto renewers = principals(options, "renewer-principal");
  const std::int64_t lifetime_ms = period(options, "max-life-time-period");
  print_line("Calling create token operation with renewers :[", joined(renewers, ", "),
             "] , max-life-time-period :", lifetime_ms);
  const auto owners = principals(options, "owner-principal");
  const auto owner = owners.empty() ? std::nullopt : std::optional(owners.front());
  const client::DelegationToken token = admin.call(client::create_token(owner, renewers, lifetime_ms));
  print_line("Created delegation token with tokenId : ", token.id);
  print_tokens({token});
}

void renew_token(AdminClient& admin, const Options& options) {
  const std::string hmac = options.value("hmac");
  const std::int64_t period_ms = period(options, "renew-time-period");
  print_line("Calling renew token operation with hmac :", hmac, " , renew-time-period :", period_ms);
  const std::int64_t expiry = admin.call(client::renew_token(parse_hmac(hmac), period_ms));
  print(concat("Completed renew operation. New expiry date : ", minutes_of(expiry)));
}

void expire_token(AdminClient& admin, const Options& options) {
  const std::string hmac = options.value("hmac");
  const std::int64_t period_ms = period(options, "expiry-time-period");
  print_line("Calling expire token operation with hmac :", hmac, " , expire-time-period :", period_ms);
  const std::int64_t expiry = admin.call(client::expire_token(parse_hmac(hmac), period_ms));
  print(concat("Completed expire operation. New expiry date : ", minutes_of(expiry)));
}

void describe_tokens(AdminClient& admin, const Options& options) {
  const auto owners = principals(options, "owner-principal");
  if (owners.empty())
    print_line("Calling describe token operation for current user.");
  else
    print_line("Calling describe token operation for owners: [", joined(owners, ", "), "]");
  const auto tokens = admin.call(client::describe_tokens(owners));
  print(concat("Total number of tokens : ", tokens.size()));
  print_tokens(tokens);
}

}  // namespace

int run_delegation_tokens(Arguments arguments) {
  try {
    const Options options(tokens_syntax(), arguments);
    check_tokens(options);
    AdminClient admin(admin_settings(options));
    if (options.has("create"))
      create_token(admin, options);
    else if (options.has("renew"))
      renew_token(admin, options);
    else if (options.has("expire"))
      expire_token(admin, options);
    else
      describe_tokens(admin, options);
    return 0;
  } catch (const Failure& failure) {
    print_error_line(failure.wrapped_message());
    return 1;
  }
}

}  // namespace barnabas::tools
