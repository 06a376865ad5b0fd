// The notes of controller/balance that other parts read. zookeeper_notes.h says what a note is.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controller/zookeeper_notes.h"

namespace barnabas::controller {

// The unfinished changes.
inline constexpr const char* kChangeNotes = "barnabas.changes";
// For the id of each removed node, the ids of its directories and incarnations.
inline constexpr const char* kRemovedNotes = "barnabas.removed";
// Each new value of kSurveyKey asks the brokers for one DiskUsage.
inline constexpr const char *kSurveyNotes = "barnabas.survey", *kSurveyKey = "id";

// The directories to which running moves take replicas within their brokers.
inline constexpr const char* kDirectoryNotes = "barnabas.directories";

struct PlannedDirectory {
  Uuid topic_id;
  std::int32_t partition = 0;
  std::int32_t broker = -1;
  Uuid directory;  // the value of the note

  std::string key() const;
};
std::vector<PlannedDirectory> planned_directories(const MetadataImage& image);

// The key of a node's removal in kChangeNotes.
std::string removal_key(std::int32_t node);
bool is_being_removed(const MetadataImage& image, std::int32_t node);
bool was_ever_removed(const MetadataImage& image, std::int32_t node);
// Whether the node with this directory or incarnation was removed. A new node with its id has others.
bool was_removed(const MetadataImage& image, std::int32_t node, const Uuid& identity);
// Tells the operator of such a node what to do.
std::string removed_node_text(std::int32_t node);
std::optional<std::int64_t> newest_survey(const MetadataImage& image);

}  // namespace barnabas::controller
