#include "tools/rpk/call.h"

#include <algorithm>
#include <cstdlib>

#include "common/host_port.h"
#include "common/letter_case.h"
#include "security/sasl/message.h"
#include "tools/framework/print.h"

namespace barnabas::tools::rpk {
namespace {

constexpr std::string_view kCommonFlags =
    " brokers= config-opt,X= api-urls= user= password= sasl-mechanism= tls-enabled tls-truststore= verbose,v";

struct Flag {
  std::string name;
  bool has_value = false;
};

// `given` is "--name" or "-n".
Flag find_flag(std::string_view given, std::string_view flags) {
  for (std::string& known : split(concat(flags, kCommonFlags), ' ')) {
    const bool has_value = known.ends_with('=');
    if (has_value) known.pop_back();
    const std::vector<std::string> names = split(known, ',');
    if (!names.empty() && (given == "--" + names[0] || (names.size() > 1 && given == "-" + names[1])))
      return {names[0], has_value};
  }
  refuse(concat("unknown flag: ", given));
}

}  // namespace

void refuse(std::string_view message) {
  print_error_line("Error: ", message);
  throw Exit{1};
}

Call::Call(Arguments words, std::string_view flags) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word.size() < 2 || word[0] != '-' || parse_number<std::int64_t>(word)) {
      arguments_.push_back(word);
      continue;
    }
    const std::size_t end = word[1] == '-' ? std::min(word.find('='), word.size()) : 2;
    const Flag flag = find_flag(word.substr(0, end), flags);
    if (end < word.size())
      flags_.emplace(flag.name, word.substr(word[end] == '=' ? end + 1 : end));
    else if (!flag.has_value)
      flags_.emplace(flag.name, "true");
    else if (++i < words.size())
      flags_.emplace(flag.name, words[i]);
    else
      refuse(concat("flag needs an argument: ", word));
  }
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

// From --flag, -X key=value, the variable RPK_KEY or the older variable.
std::string Call::option(std::string_view flag, std::string_view key, const char* old_variable) const {
  if (flags_.contains(flag)) return joined(values(flag));
  for (const std::string& pair : values("config-opt"))
    if (pair.starts_with(concat(key, "="))) return pair.substr(key.size() + 1);
  std::string variable = "RPK_" + upper_case(key);
  std::ranges::replace(variable, '.', '_');
  for (const char* name : {variable.c_str(), old_variable})
    if (const char* text = std::getenv(name)) return text;
  return {};
}

Properties Call::connection() const {
  std::vector<std::string> brokers = split(option("brokers", "brokers", "REDPANDA_BROKERS"), ',');
  // Commands of Redpanda's admin API name only that API's address.
  if (brokers.empty()) {
    for (std::string url : split(option("api-urls", "admin.hosts", "REDPANDA_API_ADMIN_ADDRS"), ',')) {
      if (const auto slashes = url.find("://"); slashes != std::string::npos) url.erase(0, slashes + 3);
      const std::string host = url.substr(0, url.rfind(':'));
      if (host != "localhost" && host != "127.0.0.1") brokers.push_back(host);
    }
  }
  const char* const own = std::getenv("BARNABAS_TOOLS_BOOTSTRAP");
  if (brokers.empty()) brokers.emplace_back(own != nullptr ? own : "127.0.0.1");
  for (std::string& broker : brokers)
    if (!parse_host_port(broker)) broker += ":9092";

  const std::string user = option("user", "user", "REDPANDA_SASL_USERNAME");
  const std::string authority = option("tls-truststore", "tls.ca", "REDPANDA_TLS_TRUSTSTORE");
  const bool has_tls =
      option("tls-enabled", "tls.enabled", "REDPANDA_TLS_ENABLED") == "true" || !authority.empty();
  Properties properties{
      {"bootstrap.servers", joined(brokers)},
      {"client.id", "rpk"},
      {"request.timeout.ms", "15000"},
      {"default.api.timeout.ms", "15000"},
      {"security.protocol", concat(user.empty() ? "" : "SASL_", has_tls ? "SSL" : "PLAINTEXT")}};
  if (!authority.empty()) {
    properties.emplace_back("ssl.truststore.type", "PEM");
    properties.emplace_back("ssl.truststore.location", authority);
  }
  if (user.empty()) return properties;
  const std::string mechanism =
      upper_case(option("sasl-mechanism", "sasl.mechanism", "REDPANDA_SASL_MECHANISM"));
  properties.emplace_back("sasl.mechanism", mechanism.empty() ? "SCRAM-SHA-256" : mechanism);
  properties.emplace_back(
      "sasl.jaas.config",
      concat("org.apache.kafka.common.security.",
             mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
             " required username=", security::in_quotes(user),
             " password=", security::in_quotes(option("password", "pass", "REDPANDA_SASL_PASSWORD")), ";"));
  return properties;
}

void print_columns(const std::vector<Row>& rows) {
  if (rows.empty()) return;
  std::vector<std::size_t> widths = column_widths(rows, std::vector<std::size_t>(rows.front().size()));
  for (std::size_t& width : widths) ++width;
  widths.back() = 0;
  for (const Row& row : rows) print_line(aligned(row, widths));
}

int change_each(const Call& call, const std::string& heading,
                FunctionRef<void(AdminClient&, const std::string&)> change) {
  AdminClient admin(call.admin());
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
  print_columns(rows);
  return code;
}

}  // namespace barnabas::tools::rpk
