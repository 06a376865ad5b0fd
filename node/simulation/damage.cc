#include "node/simulation/damage.h"

#include <algorithm>

#include "node/simulation/report.h"

namespace barnabas::node::simulation {
namespace {

std::string damage_file(storage::SimulatedFileSystem& files, const std::string& path, Dice& dice) {
  Buffer content = files.content(path).value();
  const auto position = dice.between<std::size_t>(0, content.size() - 1);
  std::string how = concat(" at byte ", position, " of ", content.size());
  switch (dice.between(0, 3)) {
    case 0:
      return files.remove_file(path) ? "is removed" : "stays";
    case 1:
      content[position] ^= static_cast<std::uint8_t>(1 << dice.between(0, 7));
      how.insert(0, "has a flipped bit");
      break;
    case 2:
      content.resize(position);
      how.insert(0, "is cut");
      break;
    default:
      std::fill_n(&content[position], dice.between<std::size_t>(1, content.size() - position), 0);
      how.insert(0, "has zeros");
  }
  files.put(path, content);
  return how;
}

}  // namespace

std::vector<std::string> damage_partitions(storage::SimulatedFileSystem& files, Dice& dice) {
  files.crash(storage::CrashLoss::kNothing);  // Everything is on the disk by now.
  std::map<std::string, std::vector<std::string>> candidates;
  for (const std::string& path : files.paths()) {
    const std::vector<std::string> parts = split(path.substr(1), '/');  // disk, data, partition, file
    if (parts.size() != 4 || parts[2].contains('.') || files.info(path)->size == 0) continue;
    auto& paths = candidates[parts[2]];
    paths.insert(paths.end(), path.ends_with(".log") ? 4 : 1, path);
  }
  std::vector<std::string> damaged;
  for (const auto& [partition, paths] : candidates) {
    if (!dice.one_in(3)) continue;
    const std::string& path = dice.element(paths);
    note_step(concat("  ", path, " ", damage_file(files, path, dice)));
    damaged.push_back(partition);
  }
  files.crash(storage::CrashLoss::kNothing);
  return damaged;
}

}  // namespace barnabas::node::simulation
