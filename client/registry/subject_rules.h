// Under which subjects a producer registers its schemas, as the settings of Confluent's serializers say.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/strings/text.h"

namespace barnabas::client {

enum class SubjectStrategy : std::uint8_t { kTopic, kRecord, kTopicRecord };

struct SubjectRules {
  SubjectStrategy of_keys = SubjectStrategy::kTopic;    // key.subject.name.strategy
  SubjectStrategy of_values = SubjectStrategy::kTopic;  // value.subject.name.strategy
  bool registers = true;                                // auto.register.schemas

  SubjectStrategy of(bool is_key) const { return is_key ? of_keys : of_values; }
};

// For the name of a Java class, with or without its package.
inline std::optional<SubjectStrategy> strategy_of_class(std::string_view name) {
  name = trim(name.substr(name.rfind('.') + 1));
  if (name == "TopicNameStrategy") return SubjectStrategy::kTopic;
  if (name == "RecordNameStrategy") return SubjectStrategy::kRecord;
  return name == "TopicRecordNameStrategy" ? std::optional(SubjectStrategy::kTopicRecord) : std::nullopt;
}

// For the strategies other than kTopic. `record` is the schema's full name.
inline std::string subject_of_record(SubjectStrategy strategy, std::string_view topic,
                                     std::string_view record) {
  return strategy == SubjectStrategy::kRecord ? std::string(record) : concat(topic, "-", record);
}

}  // namespace barnabas::client
