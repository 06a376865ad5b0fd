// What the timeline keeps of a request until its response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "dispatch/fields/message.h"

namespace barnabas::dispatch {

// A request gives steps for so many of its topics, and offsets for so many partitions of each.
inline constexpr std::size_t kMaxFollowedTopics = 32, kMaxFollowedPartitions = 8;

struct Question {
  // An offset to commit, or a timestamp to look up.
  struct Position {
    std::string topic;
    Uuid topic_id;
    std::int32_t partition;
    std::int64_t number;
  };
  std::string group, transactional_id;
  std::vector<std::string> subscribed;
  std::vector<Position> positions;
  bool has_pattern = false;  // as its subscription
  bool joins = false, leaves = false;
  bool is_outsider = false;            // OffsetCommit
  bool commits = false;                // EndTxn
  bool only_validates = false;         // CreateTopics, CreatePartitions
  bool names_topics = false;           // Metadata
  bool is_about_transactions = false;  // FindCoordinator
};

Question read_question(protocol::ApiKey api, const Field& request);

// Visits the first items of a list.
void for_first(std::size_t count, const Field& list, FunctionRef<void(const Field&)> visit);
// Zero if the struct has none.
Uuid topic_id_in(const Field& item);
// Reads the start that all versions of a classic consumer's subscription or assignment share. False for the
// bytes of other kinds of members, and for those of more than 64 KiB.
template <class Data>
bool read_member_data(const Field& field, Data& data) {
  const Buffer* bytes = field.bytes();
  if (bytes == nullptr || bytes->size() < 2 || bytes->size() > 65'536) return false;
  protocol::Reader reader(ByteView(*bytes).subspan(2));
  return data.decode(reader, 0) && !reader.failed();
}

}  // namespace barnabas::dispatch
