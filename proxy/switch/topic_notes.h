// What a switch changes for topics, although their copies are complete.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace barnabas::proxy {

struct TopicSettings {
  struct Value {
    std::string text;
    bool is_default = false;
  };
  std::int64_t replicas = 0;                 // of the partition with the fewest; 0: unknown
  std::map<std::string, Value> values = {};  // in effect; empty if they cannot be read
};

// Makes one sentence for each finding, which names all of its topics. For one check and one thread.
class TopicNotes {
 public:
  void compare(const std::string& topic, const TopicSettings& source, const TopicSettings& target);
  void add_left_behind(const std::string& topic);
  // The numbers are those of LogMatcher.
  void add_copy(const std::string& topic, std::int64_t duplicates, std::int64_t shift_error);

  // The most serious come first.
  std::vector<std::string> sentences() const;

 private:
  enum class Rank : std::uint8_t { kRecords, kWeaker, kOffsets, kDifferent };

  void add(Rank rank, std::string finding, const std::string& topic);
  void compare_value(const std::string& topic, const std::string& name, const std::string& source,
                     const std::string& target);

  std::map<std::pair<Rank, std::string>, std::string> topics_;  // by finding
};

}  // namespace barnabas::proxy
