#include "storage/recovery/stored_logs.h"

#include <algorithm>

#include "common/strings/text.h"
#include "storage/log/partition_metadata.h"

namespace barnabas::storage {

std::optional<TopicPartition> partition_of_directory(std::string_view name) {
  if (name.ends_with("-future")) name = name.substr(0, name.rfind('.'));
  const auto dash = name.rfind('-');
  if (dash == std::string_view::npos || dash == 0) return std::nullopt;
  const auto number = parse_number<std::int32_t>(name.substr(dash + 1));
  if (!number || *number < 0) return std::nullopt;
  return TopicPartition{std::string(name.substr(0, dash)), *number};
}

bool is_foreign_folder(FileSystem& files, const std::string& path) {
  if (exists(files, join_path(path, kPartitionMetadataName))) return false;
  const auto entries = files.list(path);
  if (!entries || entries->empty()) return false;
  if (std::ranges::count(*entries, "meta.properties", &DirectoryEntry::name) > 0) return true;
  return std::ranges::none_of(*entries, [](const DirectoryEntry& entry) {
    constexpr std::size_t kDigitsOfName = 20;
    return entry.name.find_first_not_of("0123456789") == kDigitsOfName ||
           entry.name.starts_with(kPartitionMetadataName) || entry.name.starts_with(kInventoryName) ||
           entry.name.starts_with(kEpochsName) || entry.name == kOriginalName || entry.name == kSuccessorName;
  });
}

bool is_deleted_partition(std::string_view name) {
  constexpr std::string_view kEnding = "-delete";
  constexpr std::size_t kIdDigits = 32;
  if (!name.ends_with(kEnding)) return false;
  name.remove_suffix(kEnding.size());
  const auto dot = name.find_last_not_of("0123456789abcdef");
  return dot != std::string_view::npos && name[dot] == '.' && name.size() - dot - 1 == kIdDigits;
}

LogOpenOptions Checkpoints::options_of(const TopicPartition& partition, bool is_clean) const {
  const auto offset_in = [&partition](const OffsetMap& offsets) {
    const auto found = offsets.find(partition);
    return found == offsets.end() ? 0 : found->second;
  };
  return {.clean = is_clean,
          .recovery_point = offset_in(recovery_points),
          .recovery_point_known = !recovery_points.empty(),
          .log_start_offset = offset_in(log_starts),
          .high_watermark = offset_in(high_watermarks),
          .cleaned_offset = offset_in(cleaned_offsets)};
}

std::optional<bool> lists_aborts(const std::optional<Inventory>& inventory, std::int64_t base_offset,
                                 std::span<const AbortedEntry> aborted) {
  const Inventory::Listed* listed = inventory ? inventory->find(base_offset) : nullptr;
  return listed == nullptr ? std::nullopt : std::optional(listed->aborted_crc == inventory->crc_of(aborted));
}

std::optional<Damage> find_lost_end(const LogOpenOptions& options, std::int64_t end) {
  const std::int64_t ended = options.clean ? std::min(options.recovery_point, options.high_watermark) : 0;
  if (end >= ended) return std::nullopt;
  return Damage{end, ended, concat("the log ends at offset ", end, ", but ended at ", ended)};
}

}  // namespace barnabas::storage
