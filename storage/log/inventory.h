// The inventory of a partition's directory: what was on disk, so that a start notices what is missing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/uuid.h"
#include "storage/files/file_system.h"
#include "storage/log/damage.h"
#include "storage/log/leader_epoch_cache.h"
#include "storage/log/transaction_index.h"

namespace barnabas::storage {

// Apache Kafka and Barnabas 0.1 remove files with this ending when they open a log. So the inventory cannot
// describe a log that another program has changed since.
inline constexpr std::string_view kInventoryName = "barnabas.inventory.deleted";

// Lists only what is durable. A log changes its inventory before it removes or replaces anything listed.
struct Inventory {
  struct Listed {
    std::int64_t base_offset = 0;
    std::int64_t bytes = -1;  // -1: the segment may have grown
    std::uint32_t aborted_crc = 0;
    std::optional<std::uint32_t> offsets_sum = {};  // see Segment::offsets_sum()
    bool operator==(const Listed&) const = default;
  };

  Uuid topic_id;
  std::int64_t start = 0;  // of the local records
  std::int64_t end = 0;    // all records below it were synced
  std::uint32_t epochs_crc = 0;
  std::vector<Listed> segments;
  std::optional<Damage> damage;
  // The CRCs of the producer snapshots that a start begins with, by offset.
  std::map<std::int64_t, std::uint32_t> snapshots = {};
  // No segment between `start` and `end` is left out, as the sources of a compaction are while they go.
  bool is_whole = false;
  std::optional<std::int64_t> remote_start = {};  // the log start offset of a tiered log

  // True for the file that a start writes when it finds damage in a log without an inventory.
  bool has_only_damage() const { return damage && topic_id.is_zero() && end == 0; }
  // True for the content of a file that was created, but never written. See LogInventory::begin.
  static bool is_blank(ByteView content);
  // Null if the segment is not listed.
  const Listed* find(std::int64_t base_offset) const;
  // The base offset of the first listed segment above this one, or INT64_MAX.
  std::int64_t next_base(std::int64_t base_offset) const;
  // The listed segment whose offsets include this one, unless it begins there. Null if there is none.
  const Listed* listed_around(std::int64_t offset) const;
  // Checksums of the entries that concern the offsets from `start` to `end`.
  std::uint32_t crc_of(LeaderEpochCache epochs) const;
  std::uint32_t crc_of(std::span<const AbortedEntry> aborted) const;

  // The first line has the version, and the length and CRC-32C of the other lines.
  std::string to_text() const;
  // Nullopt if the text is damaged or has another version. Ignores bytes after the stated length.
  static std::optional<Inventory> parse(std::string_view text);
  // See write_small_file().
  IoResult<void> write(FileSystem& files, const std::string& directory, bool sync) const;

  bool operator==(const Inventory&) const = default;
};

// Without `sync`, and on a full disk, the file is overwritten in place. A crash can then make it invalid.
IoResult<void> write_small_file(FileSystem& files, const std::string& path, std::string_view text, bool sync);

// The CRC in the header of a producer snapshot, of which `head` has at least six bytes; otherwise 0.
std::uint32_t snapshot_crc(ByteView head);

}  // namespace barnabas::storage
