// What the brokers and the keeper tell each other through the store. Only these objects are ever replaced.
#pragma once

#include "storage/backup/points.h"

namespace barnabas::storage {

// All that a broker has uploaded of the partitions that it leads.
struct Report {
  struct Share {
    std::int32_t leader_epoch = -1;
    // The log, or the commits, have all that began before the keeper gave out this ticket.
    std::int64_t ticket = 0;
    std::optional<BackedUpLog> log = {};
    std::optional<Buffer> commits = {};

    static auto fields(auto& it) { return std::tie(it.leader_epoch, it.ticket, it.log, it.commits); }
    bool operator==(const Share&) const = default;
  };

  Writer writer;            // Without `joined_ms`, the broker asks to be enrolled.
  std::int64_t number = 0;  // rises with each change
  std::int64_t news = 0;    // rises with each change of the broker's records or commits
  Term term;                // of the tickets
  std::int64_t metadata_offset = 0;
  std::uint32_t next_series = 0;
  std::map<PartitionById, Share> shares;

  static std::string key(std::int32_t broker) { return concat("brokers/", broker, ".report"); }
  static auto fields(auto& it) {
    return std::tie(it.writer, it.number, it.news, it.term, it.metadata_offset, it.next_series, it.shares);
  }
};

struct KeeperNote {
  struct Member {
    Writer writer;
    std::int64_t included = 0;  // A point has all records and commits of this Report::news.
    static auto fields(auto& it) { return std::tie(it.writer, it.included); }
    bool operator==(const Member&) const = default;
  };

  Term term;
  std::int64_t ticket = 0;
  bool has_records = false;
  std::optional<PointName> point;  // the newest
  std::map<std::int32_t, Member> members;
  std::optional<PartitionById> awaited;  // It holds up the commits.
  bool doubts_clock = false;             // Nothing expires meanwhile.

  static constexpr std::string_view kKey = "keeper";
  static auto fields(auto& it) {
    return std::tie(it.term, it.ticket, it.has_records, it.point, it.members, it.awaited, it.doubts_clock);
  }
  bool operator==(const KeeperNote&) const = default;
};

}  // namespace barnabas::storage
