// Shared by the tests of the formats.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/strings/joined.h"
#include "serde/schema.h"

namespace barnabas::serde {

using testing::HasSubstr;

template <Format kFormat>
class FormatTest : public testing::Test {
 protected:
  static SchemaPtr parsed(std::string_view text, const std::vector<Referenced>& references = {}) {
    auto schema = parse_schema(kFormat, text, references);
    if (!schema) throw std::runtime_error(concat(schema.error(), " in ", text));
    return *schema;
  }
  static std::string refusal(std::string_view text, const std::vector<Referenced>& references = {}) {
    const auto schema = parse_schema(kFormat, text, references);
    return schema ? "accepted" : schema.error();
  }
  // Empty if `after` reads the data of `before`.
  static std::string change(std::string_view before, std::string_view after,
                            Policy policy = Policy::kStrict) {
    return joined(parsed(after)->problems_reading(*parsed(before), policy), " ");
  }
  template <class T>
  static std::string error_of(const Result<T, std::string>& result) {
    return result ? "" : result.error();
  }
  static std::string repeated(std::string_view text, std::size_t times) {
    return joined(std::vector(times, text), "");
  }
};

}  // namespace barnabas::serde
