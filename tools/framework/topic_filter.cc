#include "tools/framework/topic_filter.h"

#include <algorithm>

#include "common/strings/text.h"
#include "tools/framework/failure.h"

namespace barnabas::tools {
namespace {

std::string java_expression(std::string_view text) {
  std::string out(trim(text));
  std::ranges::replace(out, ',', '|');
  std::erase(out, ' ');
  constexpr std::string_view kQuotes = "\"'";
  out.erase(0, std::min(out.find_first_not_of(kQuotes), out.size()));
  out.erase(out.find_last_not_of(kQuotes) + 1);
  return out;
}

JavaRegex compiled(const std::string& text) {
  auto regex = JavaRegex::compile(text);
  if (!regex) throw runtime_exception(text, " is an invalid regex.");
  return std::move(*regex);
}

}  // namespace

TopicFilter::TopicFilter(std::string_view expression) : regex_(compiled(java_expression(expression))) {}

bool TopicFilter::allows(const std::string& topic) const {
  const auto matches = regex_.matches(topic);
  if (!matches)
    throw runtime_exception("The regex cannot be matched with the topic ", topic, ": ", matches.error());
  return *matches;
}

}  // namespace barnabas::tools
