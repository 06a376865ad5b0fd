// What parse_schema() calls for each format, and what the formats share.
#pragma once

#include <chrono>
#include <ctime>

#include "common/encoding/json.h"
#include "common/strings/text.h"
#include "serde/schema.h"

namespace barnabas::serde {

using Parsed = Result<SchemaPtr, std::string>;
using Problems = std::vector<std::string>;

Parsed parse_avro(std::string_view text, const std::vector<Referenced>& references, Origin origin);
Parsed parse_protobuf(std::string_view text, const std::vector<Referenced>& references, Origin origin);
Parsed parse_json_schema(std::string_view text, const std::vector<Referenced>& references, Origin origin);

inline constexpr json::Rules kRecordRules{.what = "The record", .depth_max = kMaxDepth};

// A name from the input, for a message: in quotes, and cut after 200 bytes.
std::string shown(std::string_view name);

// About the memory of a parsed value.
std::size_t bytes_in(const json::Value& value);
// Refuses a schema that needs too much memory. Call it before the memory is taken.
Result<void, std::string> check_memory(std::size_t bytes);

// Appends the problems that are new, up to kMaxProblems.
void add_problems(Problems& to, const Problems& more);

// Bounds the time and the stack of a recursive walk.
class Budget {
 public:
  explicit Budget(std::size_t steps = kMaxSteps) : steps_left_(steps) {}

  // One level of the walk, until the end of the scope. False once the budget is spent.
  class Step {
   public:
    explicit Step(Budget& budget) : budget_(budget) {
      budget_.is_spent_ |= ++budget_.depth_ > kMaxDepth;
      budget_.spend(1);
    }
    ~Step() { --budget_.depth_; }
    Step(const Step&) = delete;
    explicit operator bool() const { return !budget_.is_spent_; }

   private:
    Budget& budget_;
  };

  void spend(std::size_t steps);
  // Before the search for a pattern. Its steps are unknown, so searches also have a limit of time.
  void spend_search(std::size_t steps);
  bool is_spent() const { return is_spent_; }

 private:
  std::size_t steps_left_;
  std::size_t depth_ = 0;
  bool is_spent_ = false;
  std::time_t last_search_ = 0;
  std::optional<std::chrono::nanoseconds> first_cpu_time_;
};

// The result of a comparison whose budget is spent.
Problems too_complex();

}  // namespace barnabas::serde
