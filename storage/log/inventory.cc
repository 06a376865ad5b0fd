#include "storage/log/inventory.h"

#include <algorithm>
#include <array>

#include "common/hashing/crc32c.h"
#include "common/strings/text.h"

namespace barnabas::storage {
namespace {

// Takes the words of a line one by one.
class InventoryLine {
 public:
  explicit InventoryLine(std::string_view line) : rest_(line) {}

  std::string_view word() {
    const std::string_view first = rest_.substr(0, rest_.find(' '));
    rest_.remove_prefix(std::min(first.size() + 1, rest_.size()));
    return first;
  }
  // False unless there is a number for each argument.
  template <class... Number>
  bool numbers(Number&... into) {
    return (number(into) && ...);
  }
  std::string_view rest() const { return rest_; }

 private:
  template <class Number>
  bool number(Number& into) {
    const auto parsed = parse_number<Number>(word());
    if (parsed) into = *parsed;
    return parsed.has_value();
  }

  std::string_view rest_;
};

bool read_inventory_line(InventoryLine line, Inventory& inventory, std::int64_t& removed_bytes) {
  const std::string_view kind = line.word();
  if (kind == "log") {
    inventory.topic_id = Uuid::parse(line.word()).value_or(Uuid::zero());
    if (!line.numbers(inventory.start, inventory.end, inventory.epochs_crc)) return false;
    inventory.is_whole = line.word() == "whole";
    removed_bytes = parse_number<std::int64_t>(line.word()).value_or(0);
    return inventory.start >= 0;
  }
  if (kind == "remote") return line.numbers(inventory.remote_start.emplace()) && *inventory.remote_start >= 0;
  if (kind == "segment") {
    Inventory::Listed& segment = inventory.segments.emplace_back();
    if (!line.numbers(segment.base_offset, segment.bytes, segment.aborted_crc)) return false;
    segment.offsets_sum = parse_number<std::uint32_t>(line.word());
    return segment.base_offset >= 0;
  }
  if (std::int64_t offset = 0; kind == "snapshot")
    return line.numbers(offset) && line.numbers(inventory.snapshots[offset]);
  if (kind != "damaged" && kind != "cut") return false;
  Damage& damage = inventory.damage.emplace();
  if (!line.numbers(damage.from, damage.to)) return false;
  damage.last_from = damage.from;
  if (!line.numbers(kind == "cut" ? damage.copying.emplace().from : damage.last_from, damage.committed_end))
    return false;
  damage.cause = line.rest();
  damage.removed_bytes = std::max<std::int64_t>(removed_bytes, 0);
  return true;
}

}  // namespace

bool Inventory::is_blank(ByteView content) {
  return std::ranges::count(content, 0) == std::ssize(content);
}

const Inventory::Listed* Inventory::find(std::int64_t base_offset) const {
  const auto found = std::ranges::lower_bound(segments, base_offset, {}, &Listed::base_offset);
  return found != segments.end() && found->base_offset == base_offset ? &*found : nullptr;
}

std::int64_t Inventory::next_base(std::int64_t base_offset) const {
  const auto found = std::ranges::upper_bound(segments, base_offset, {}, &Listed::base_offset);
  return found == segments.end() ? INT64_MAX : found->base_offset;
}

const Inventory::Listed* Inventory::listed_around(std::int64_t offset) const {
  const auto above = std::ranges::upper_bound(segments, offset, {}, &Listed::base_offset);
  if (above == segments.begin() || offset >= end || above[-1].base_offset == offset) return nullptr;
  return &above[-1];
}

std::uint32_t Inventory::crc_of(LeaderEpochCache epochs) const {
  epochs.truncate_from_start(remote_start.value_or(start));
  epochs.truncate_from_end(end);
  return crc32c(as_bytes(epochs.to_text()));
}

std::uint32_t Inventory::crc_of(std::span<const AbortedEntry> aborted) const {
  std::uint32_t crc = 0;
  std::array<std::uint8_t, AbortedEntry::kBytes> bytes;
  for (const AbortedEntry& entry : aborted) {
    if (entry.last_offset >= end) continue;
    entry.encode(bytes.data());
    crc = crc32c(bytes, crc);
  }
  return crc;
}

std::string Inventory::to_text() const {
  std::string lines = concat("log ", topic_id, ' ', start, ' ', end, ' ', epochs_crc);
  if (damage && damage->removed_bytes > 0)
    lines += concat(is_whole ? " whole " : " part ", damage->removed_bytes, '\n');
  else
    lines += is_whole ? " whole\n" : "\n";
  if (remote_start) lines += concat("remote ", *remote_start, '\n');
  for (const Listed& segment : segments)
    lines += concat("segment ", segment.base_offset, ' ', segment.bytes, ' ', segment.aborted_crc,
                    segment.offsets_sum ? concat(' ', *segment.offsets_sum) : std::string(), '\n');
  for (const auto& [offset, crc] : snapshots) lines += concat("snapshot ", offset, ' ', crc, '\n');
  if (damage)
    lines += concat(damage->copying ? "cut " : "damaged ", damage->from, ' ', damage->to, ' ',
                    damage->copying ? damage->copying->from : damage->last_from, ' ', damage->committed_end,
                    ' ', damage->cause, '\n');
  return concat("1 ", lines.size(), ' ', crc32c(as_bytes(lines)), '\n', lines);
}

std::optional<Inventory> Inventory::parse(std::string_view text) {
  const auto take_line = [&text] {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    return InventoryLine(line);
  };
  int version = 0;
  std::size_t length = 0;
  std::uint32_t crc = 0;
  if (!take_line().numbers(version, length, crc) || version != 1 || length == 0) return std::nullopt;
  text = text.substr(0, length);
  if (crc32c(as_bytes(text)) != crc) return std::nullopt;
  Inventory inventory;
  for (std::int64_t removed_bytes = 0; !text.empty();)
    if (!read_inventory_line(take_line(), inventory, removed_bytes)) return std::nullopt;
  return inventory;
}

IoResult<void> Inventory::write(FileSystem& files, const std::string& directory, bool sync) const {
  return write_small_file(files, join_path(directory, kInventoryName), to_text(), sync);
}

IoResult<void> write_small_file(FileSystem& files, const std::string& path, std::string_view text,
                                bool sync) {
  if (sync)
    if (auto done = replace_file(files, path, as_bytes(text)); done || !done.error().is_no_space())
      return done;
  const auto file = files.open(path, OpenMode::kCreate);
  if (!file) return std::unexpected(file.error());
  if (auto done = (*file)->write_at(0, as_bytes(text)); !done) return done;
  if (auto done = (*file)->truncate(std::ssize(text)); !done || !sync) return done;
  if (auto done = (*file)->sync_data(); !done) return done;
  return files.sync_directory(parent_path(path));
}

std::uint32_t snapshot_crc(ByteView head) {
  return head.size() < 6 ? 0 : load_be<std::uint32_t>(head.data() + 2);
}

}  // namespace barnabas::storage
