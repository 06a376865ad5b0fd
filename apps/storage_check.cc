#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>

#include "apps/storage_tool.h"
#include "common/strings/text.h"
#include "controller/log/metadata_log.h"
#include "controller/log/snapshot_file.h"
#include "controller/quorum/election_state.h"
#include "storage/directories/directory_check.h"
#include "storage/directories/log_directory.h"
#include "storage/files/posix_file_system.h"
#include "storage/recovery/stored_logs.h"

namespace barnabas::apps {
namespace {

using storage::FileFinding;
using storage::FileFindings;
using FindingKind = FileFinding::Kind;

constexpr std::string_view kOutcomeOfMetadataLoss =
    "A start gets the metadata from the other controllers. If there are none, the node refuses to start.";

// Takes a shared lock on .lock, which keeps nodes away while the returned file is open. Unlike a node's lock,
// it does not create the file, and works on a read-only disk. Null if there is no such file.
Result<std::shared_ptr<storage::File>, std::string> keep_nodes_away(storage::FileSystem& files,
                                                                    const std::string& directory) {
  const std::string path = storage::join_path(directory, ".lock");
  auto file = files.open(path, storage::OpenMode::kRead);
  if (!file && file.error().is_not_found()) return nullptr;
  if (!file) return unexpected(file.error().to_string());
  struct flock whole{};
  whole.l_type = F_RDLCK;
  whole.l_whence = SEEK_SET;
  if (::fcntl((*file)->descriptor(), F_SETLK, &whole) == 0) return std::move(*file);
  if (const int code = errno; code != EAGAIN && code != EACCES)
    return unexpected(storage::IoError{code, "locking " + path}.to_string());
  return unexpected(concat("Another process holds ", path, ". Stop the node first."));
}

// Returns the end offset of the newest intact snapshot, or 0. Follows MetadataLog::find_loss.
std::int64_t examine_snapshots(storage::FileSystem& files, const std::string& path,
                               storage::ExaminedLog& log) {
  std::int64_t intact_end = 0;
  std::vector<std::pair<std::int64_t, FileFinding>> damaged;
  for (const auto& entry : files.list(path).value_or(std::vector<storage::DirectoryEntry>())) {
    const auto id = controller::parse_snapshot_name(entry.name);
    if (!id) continue;
    const std::string file = storage::join_path(path, entry.name);
    const auto bytes = storage::read_file(files, file);
    const auto content = bytes ? controller::read_snapshot(*bytes)
                               : controller::error_of(controller::ErrorKind::kIo, bytes.error());
    if (content)
      intact_end = std::max(intact_end, id->end_offset);
    else
      damaged.emplace_back(id->end_offset, FileFinding{FindingKind::kRebuilt, file, content.error().message,
                                                       "A start reads the log or another snapshot instead."});
  }
  for (auto& [end, finding] : damaged) {
    const bool is_in_log =
        controller::log_replaces_snapshot(log.start_offset, log.end_offset, intact_end, end);
    if (end >= intact_end && !is_in_log) {
      finding.kind = FindingKind::kLostRecords;
      finding.outcome = kOutcomeOfMetadataLoss;
    }
    log.findings.push_back(std::move(finding));
  }
  if (damaged.empty() && log.start_offset > intact_end)
    log.findings.push_back({FindingKind::kLostRecords, path, "no snapshot has the records before the log",
                            kOutcomeOfMetadataLoss, intact_end, log.start_offset});
  return intact_end;
}

FileFindings examine_metadata(storage::FileSystem& files, const std::string& path, bool is_clean) {
  // Each start recovers this log, so only its inventory tells what was synced.
  storage::ExaminedLog log = storage::examine_log(files, path, {.is_always_synced = true});
  // Apache Kafka writes no inventory, but syncs the log at a clean stop.
  const bool is_unlisted = !log.has_inventory;
  for (FileFinding& finding : log.findings)
    if (is_clean && is_unlisted && finding.kind == FindingKind::kTornEnd && finding.path.ends_with(".log"))
      finding = {FindingKind::kLostRecords, finding.path, finding.problem,
                 "A start ends the log there. Only other controllers can replace the rest."};
  const std::int64_t snapshot_end = examine_snapshots(files, path, log);
  for (FileFinding& finding : log.findings) {
    if (finding.kind != FindingKind::kLostRecords || finding.from >= finding.to) continue;
    const bool is_in_snapshot = finding.to <= snapshot_end;
    if (is_in_snapshot) finding.kind = FindingKind::kRebuilt;
    finding.outcome =
        is_in_snapshot ? "A start reads these records from a snapshot." : kOutcomeOfMetadataLoss;
  }
  const std::string state_path = storage::join_path(path, "quorum-state");
  const auto text = storage::read_file(files, state_path);
  if (!text && !text.error().is_not_found())
    log.findings.push_back(
        {FindingKind::kUnusable, state_path, text.error().to_string(), "The node refuses to start."});
  if (text)
    if (const auto state = controller::parse_election_state(as_text(*text)); !state)
      log.findings.push_back({FindingKind::kRebuilt, state_path, state.error().message,
                              "A start ignores the file and writes a new one."});
  return std::move(log.findings);
}

// All directories of a node name the same cluster and node.
FileFindings compare_identities(storage::FileSystem& files, std::span<const std::string> directories,
                                std::optional<std::int32_t> node_id) {
  FileFindings findings;
  std::string cluster_id;
  for (const std::string& path : directories) {
    const auto found = storage::LogDirectory(files, path).read_identity().value_or(std::nullopt);
    if (!found) continue;
    if (cluster_id.empty()) cluster_id = found->cluster_id;
    if (!node_id) node_id = found->node_id;
    if (found->cluster_id == cluster_id && found->node_id == *node_id) continue;
    findings.push_back({FindingKind::kUnusable, storage::join_path(path, "meta.properties"),
                        concat("it names node ", found->node_id, " of cluster ", found->cluster_id,
                               " instead of node ", *node_id, " of cluster ", cluster_id),
                        "The node refuses to start."});
  }
  return findings;
}

// Only a start has the metadata, which may tell between two folders of a partition.
FileFindings compare_folders(storage::FileSystem& files, std::span<const std::string> directories) {
  FileFindings findings;
  std::map<std::string, std::string> found;  // the directories, by the name of the folder
  for (const std::string& path : directories)
    for (const auto& entry : files.list(path).value_or(std::vector<storage::DirectoryEntry>())) {
      const std::string folder = storage::join_path(path, entry.name);
      if (!entry.is_directory || !storage::partition_of_directory(entry.name) ||
          storage::is_foreign_folder(files, folder))
        continue;
      const std::string& first = found.try_emplace(entry.name, path).first->second;
      if (std::error_code ignored; first != path && !std::filesystem::equivalent(first, path, ignored))
        findings.push_back(
            {FindingKind::kUnusable, folder, concat(first, " has the same partition"),
             "If one folder is of a deleted topic, or the node has replaced it, it gets the suffix "
             "-stray. Otherwise the node does not start: move one out of its log directory."});
    }
  return findings;
}

const char* label_of(FindingKind kind) {
  switch (kind) {
    case FindingKind::kLostRecords:
      return "LOST";
    case FindingKind::kRebuilt:
      return "REBUILD";
    case FindingKind::kUnusable:
      return "UNUSABLE";
    case FindingKind::kTornEnd:
      return "TORN";
  }
  return "";
}

// Returns the number of those that are damage.
std::size_t print_findings(const FileFindings& findings) {
  std::size_t damaged = 0;
  for (const FileFinding& finding : findings) {
    std::string problem = finding.problem;
    if (problem.starts_with(finding.path + ": ")) problem.erase(0, finding.path.size() + 2);
    // It may quote damaged text, and a terminal would obey control characters.
    std::ranges::replace_if(problem, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
    if (finding.from < finding.to)
      problem += finding.to == INT64_MAX ? concat(" (offsets from ", finding.from, " on)")
                                         : concat(" (offsets ", finding.from, " to ", finding.to - 1, ")");
    std::printf("%-9s %s: %s.\n          %s\n", label_of(finding.kind), finding.path.c_str(), problem.c_str(),
                std::string(finding.outcome).c_str());
    damaged += finding.kind == FindingKind::kTornEnd ? 0 : 1;
  }
  return damaged;
}

int refuse_check(const std::string& reason) {
  std::fprintf(stderr, "%s\n", reason.c_str());
  return kStorageNotChecked;
}

}  // namespace

int check_storage(std::span<const std::string> directories, std::optional<std::int32_t> node_id) {
  const auto files = storage::posix_file_system();
  std::vector<std::shared_ptr<storage::File>> locks;
  for (const std::string& path : directories) {
    auto lock = keep_nodes_away(*files, path);
    if (!lock) return refuse_check(lock.error());
    locks.push_back(std::move(*lock));
  }
  std::size_t logs = 0, damaged = print_findings(compare_identities(*files, directories, node_id));
  damaged += print_findings(compare_folders(*files, directories));
  for (const std::string& path : directories) {
    const auto found = storage::examine_directory(*files, path);
    if (!found) return refuse_check(found.error().to_string());
    if (found->findings.empty() && !storage::exists(*files, storage::join_path(path, "meta.properties")))
      return refuse_check(concat(path, " is not a formatted log directory."));
    logs += found->logs;
    damaged += print_findings(found->findings);
    const std::string metadata = storage::join_path(path, controller::kMetadataPartitionDirectory);
    if (!storage::exists(*files, metadata)) continue;
    ++logs;
    damaged += print_findings(examine_metadata(*files, metadata, found->is_clean));
  }
  const std::string verdict = damaged == 0   ? "no damage"
                              : damaged == 1 ? "damage in 1 place"
                                             : concat("damage in ", damaged, " places");
  std::printf("Checked %zu %s: %s.\n", logs, logs == 1 ? "log" : "logs", verdict.c_str());
  return damaged == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

}  // namespace barnabas::apps
