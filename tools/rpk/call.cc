#include "tools/rpk/call.h"

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "common/encoding/hex.h"
#include "common/encoding/text_encoding.h"
#include "common/host_port.h"
#include "common/strings/control_characters.h"
#include "common/strings/letter_case.h"
#include "common/strings/name_hint.h"
#include "security/sasl/message.h"
#include "tools/framework/print.h"
#include "tools/rpk/profiles.h"

namespace barnabas::tools::rpk {
namespace {

constexpr std::string_view kCommonFlags =
    " brokers= config-opt,X= api-urls= user= password= sasl-mechanism= tls-enabled tls-truststore= verbose,v"
    " tls-cert= tls-key= admin-api-tls-enabled admin-api-tls-truststore= profile= config=";

struct OlderName {
  std::string_view key, flag;
  const char* variable = "";
};
constexpr OlderName kOlderNames[] = {{"brokers", "brokers", "REDPANDA_BROKERS"},
                                     {"admin.hosts", "api-urls", "REDPANDA_API_ADMIN_ADDRS"},
                                     {"user", "user", "REDPANDA_SASL_USERNAME"},
                                     {"pass", "password", "REDPANDA_SASL_PASSWORD"},
                                     {"sasl.mechanism", "sasl-mechanism", "REDPANDA_SASL_MECHANISM"},
                                     {"tls.enabled", "tls-enabled", "REDPANDA_TLS_ENABLED"},
                                     {"tls.ca", "tls-truststore", "REDPANDA_TLS_TRUSTSTORE"},
                                     {"tls.cert", "tls-cert"},
                                     {"tls.key", "tls-key"},
                                     {"admin.tls.enabled", "admin-api-tls-enabled"},
                                     {"admin.tls.ca", "admin-api-tls-truststore"},
                                     {"profile", "profile"}};

struct Flag {
  std::string name;
  bool has_value = false;
};

// `given` is "--name" or "-n".
Flag find_flag(std::string_view given, std::string_view flags) {
  std::vector<std::string> long_names;
  for (std::string& known : split(flags, ' ')) {
    const bool has_value = known.ends_with('=');
    if (has_value) known.pop_back();
    const std::vector<std::string> names = split(known, ',');
    if (std::ranges::count(names, given, with_dashes) > 0) return {names[0], has_value};
    if (!names.empty()) long_names.push_back(with_dashes(names[0]));
  }
  refuse(concat("unknown flag: ", given, ".",
                did_you_mean(given, std::vector<std::string_view>(long_names.begin(), long_names.end()))));
}

}  // namespace

std::string with_dashes(std::string_view name) {
  return concat(name.size() == 1 ? "-" : "--", name);
}

void refuse(std::string_view message) {
  print_error_line("Error: ", message);
  throw Exit{1};
}

Call::Call(Arguments words, std::string_view flags, Dialect dialect) : dialect_(dialect) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word.size() < 2 || word[0] != '-' || parse_number<std::int64_t>(word)) {
      arguments_.push_back(word);
      continue;
    }
    const std::size_t end = word[1] == '-' ? std::min(word.find('='), word.size()) : 2;
    const Flag flag = find_flag(word.substr(0, end), concat(flags, is_own() ? "" : kCommonFlags));
    if (is_own() && !flag.has_value && end < word.size())
      refuse(concat(word.substr(0, end), " takes no value; write each option as a word of its own"));
    if (end < word.size())
      flags_.emplace(flag.name, word.substr(word[end] == '=' ? end + 1 : end));
    else if (!flag.has_value)
      flags_.emplace(flag.name, "true");
    else if (++i < words.size())
      flags_.emplace(flag.name, words[i]);
    else
      refuse(concat("flag needs an argument: ", word));
  }
  if (is_own()) {
    const auto given = [this](std::string_view flag) {
      return has(flag) ? std::optional(joined(items(flag))) : std::nullopt;
    };
    if (!has("help"))
      own_.emplace(OwnConnection::Given{given(kBrokers.name), given(kCommandConfig.name),
                                        given(kSchemaRegistry.name)});
    return;
  }
  // Older versions name the user with a flag.
  for (const char* flag : {"new-username", "delete-username"})
    if (flags_.contains(flag)) arguments_.push_back(value(flag));
  // With KEY=VALUE, --config is a setting of a topic.
  const std::string file = value("config").contains('=') || values("config").size() > 1 ? "" : take("config");
  profile_ = read_profile(option("profile"), file);
  // A misspelled key would leave the default broker, or no TLS. Those of "globals" are time limits.
  for (const std::string& pair : values("config-opt"))
    if (const std::string key = pair.substr(0, pair.find('='));
        key == pair || !(profile_.contains(key) || key == "profile" || key.starts_with("globals.")))
      refuse(concat("-X needs KEY=VALUE with a known key, not ", key));
}

std::vector<std::string> Call::values(std::string_view flag) const {
  std::vector<std::string> all;
  for (auto [at, end] = flags_.equal_range(flag); at != end; ++at) all.push_back(at->second);
  return all;
}

std::string Call::value(std::string_view flag, std::string_view otherwise) const {
  const std::vector<std::string> all = values(flag);
  return all.empty() ? std::string(otherwise) : all.back();
}

std::vector<std::string> Call::items(std::string_view flag) const {
  if (!flags_.contains(flag)) return {};
  std::vector<std::string> all = split(joined(values(flag)), ',');
  // An empty variable in a script must not widen a filter.
  if (all.empty() || std::ranges::count(all, "") > 0) refuse(concat("--", flag, " has an empty value"));
  return all;
}

bool Call::wants_json() const {
  if (is_own()) return has("json");
  const std::string format = value("format", "text");
  if (format != "json" && format != "text" && format != "wide") refuse("--format must be json or text");
  return format == "json";
}

std::string Call::take(const std::string& flag) {
  std::string taken = value(flag);
  flags_.erase(flag);
  return taken;
}

std::string Call::option(const std::string& key) const {
  const auto* found = std::ranges::find(kOlderNames, key, &OlderName::key);
  const OlderName older = found == std::end(kOlderNames) ? OlderName() : *found;
  if (flags_.contains(older.flag)) return joined(values(older.flag));
  for (const std::string& pair : values("config-opt"))
    if (pair.starts_with(concat(key, "="))) return pair.substr(key.size() + 1);
  std::string variable = "RPK_" + upper_case(key);
  std::ranges::replace(variable, '.', '_');
  for (const char* name : {variable.c_str(), older.variable})
    if (const char* text = std::getenv(name)) return text;
  return profile_.contains(key) ? profile_.at(key) : "";
}

Properties Call::tls(const std::string& prefix) const {
  const std::string enabled = option(prefix + "tls.enabled"), authority = option(prefix + "tls.ca"),
                    certificate = option(prefix + "tls.cert");
  if (enabled != "true" && authority.empty() && certificate.empty()) return {};
  Properties all{{"ssl.endpoint.identification.algorithm",
                  option(prefix + "tls.insecure_skip_verify") == "true" ? "" : "https"}};
  if (!authority.empty()) {
    all.emplace_back("ssl.truststore.type", "PEM");
    all.emplace_back("ssl.truststore.location", authority);
  }
  if (!certificate.empty()) {
    all.emplace_back("ssl.keystore.type", "PEM");
    all.emplace_back("ssl.keystore.certificate.chain", read_text_file(certificate));
    all.emplace_back("ssl.keystore.key", read_text_file(option(prefix + "tls.key")));
  }
  return all;
}

Properties Call::connection() const {
  if (is_own()) {
    Properties all = own().cluster();
    if (find_property(all, "client.id") == nullptr) all.emplace_back("client.id", "barnabas-command");
    return all;
  }
  std::vector<std::string> brokers = split(option("brokers"), ',');
  // Commands of Redpanda's admin API name only that API's address.
  if (brokers.empty()) {
    for (std::string url : split(option("admin.hosts"), ',')) {
      if (const auto slashes = url.find("://"); slashes != std::string::npos) url.erase(0, slashes + 3);
      const std::string host = url.substr(0, url.rfind(':'));
      if (host != "localhost" && host != "127.0.0.1") brokers.push_back(host);
    }
  }
  const char* const own = std::getenv("BARNABAS_TOOLS_BOOTSTRAP");
  if (brokers.empty()) brokers.emplace_back(own != nullptr ? own : "127.0.0.1");
  for (std::string& broker : brokers)
    if (!parse_host_port(broker)) broker += ":9092";

  const std::string user = option("user");
  const Properties stores = tls("");
  Properties properties{
      {"bootstrap.servers", joined(brokers)},
      {"client.id", "rpk"},
      {"request.timeout.ms", "15000"},
      {"default.api.timeout.ms", "15000"},
      {"security.protocol", concat(user.empty() ? "" : "SASL_", stores.empty() ? "PLAINTEXT" : "SSL")}};
  properties.insert(properties.end(), stores.begin(), stores.end());
  if (user.empty()) return properties;
  const std::string mechanism = upper_case(option("sasl.mechanism"));
  properties.emplace_back("sasl.mechanism", mechanism.empty() ? "SCRAM-SHA-256" : mechanism);
  properties.emplace_back("sasl.jaas.config",
                          concat("org.apache.kafka.common.security.",
                                 mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
                                 " required username=", security::in_quotes(user),
                                 " password=", security::in_quotes(option("pass")), ";"));
  return properties;
}

std::string for_terminal(std::string_view text) {
  std::string out;
  for (std::size_t at = 0, valid_end = 0; at < text.size();) {
    const std::string_view rest = text.substr(at);
    if (at >= valid_end) valid_end = at + utf8_prefix(rest);
    const bool is_blank = rest[0] == '\t' || rest[0] == '\n';
    const std::size_t escaped = at == valid_end ? 1 : is_blank ? 0 : leading_control(rest).bytes;
    for (const std::uint8_t byte : as_bytes(rest.substr(0, escaped))) out += "\\x" + to_hex(byte);
    if (escaped == 0) out += rest[0];
    at += std::max<std::size_t>(escaped, 1);
  }
  return out;
}

void print_columns(const std::vector<Row>& rows) {
  if (rows.empty()) return;
  std::vector<std::size_t> widths = column_widths(rows, std::vector<std::size_t>(rows.front().size()));
  for (std::size_t& width : widths) ++width;
  widths.back() = 0;
  for (const Row& row : rows) print_line(for_terminal(aligned(row, widths)));
}

json::Value objects_of(const std::vector<Row>& rows, std::size_t first_number) {
  json::Value list = json::Value::array();
  for (std::size_t row = 1; row < rows.size(); ++row) {
    for (std::size_t column = 0; column < rows[row].size(); ++column) {
      std::string name = lower_case(rows[0][column]), text = rows[row][column];
      std::ranges::replace(name, '-', '_');
      if (column >= first_number) std::ranges::replace(text, ' ', ',');
      list[row - 1][name] = column >= first_number ? json::parse_or_null(text) : json::Value(text);
    }
  }
  return list;
}

void print_rows(const Call& call, const std::vector<Row>& rows, std::size_t first_number) {
  if (call.wants_json())
    print_line(json::print(objects_of(rows, first_number)));
  else
    print_columns(rows);
}

int change_each(const Call& call, const std::string& heading,
                FunctionRef<void(AdminClient&, const std::string&)> change) {
  AdminClient admin(call.admin());
  if (call.is_own()) admin.nodes();  // without a cluster, fails once instead of for each argument
  std::vector<Row> rows{{heading, "STATUS"}};
  int code = 0;
  for (const std::string& name : call.arguments()) {
    try {
      change(admin, name);
      rows.push_back({name, "OK"});
    } catch (const Failure& failure) {
      rows.push_back({name, concat(protocol::error_name(failure.code()), ": ", failure.message())});
      code = 1;
    }
  }
  print_rows(call, rows);
  return code;
}

}  // namespace barnabas::tools::rpk
