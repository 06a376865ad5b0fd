#include "controller/node_notes.h"

#include "common/strings/text.h"

namespace barnabas::controller {

std::string PlannedDirectory::key() const {
  return concat(topic_id, " ", partition, " ", broker);
}

std::vector<PlannedDirectory> planned_directories(const MetadataImage& image) {
  std::vector<PlannedDirectory> all;
  const auto notes = image.configs({kNoteType, kDirectoryNotes});
  for (const auto& [key, value] : *notes)
    if (const std::vector<std::string> words = split(key, ' '); words.size() == 3)
      all.push_back({Uuid::parse(words[0]).value_or(Uuid()),
                     parse_number<std::int32_t>(words[1]).value_or(-1),
                     parse_number<std::int32_t>(words[2]).value_or(-1), Uuid::parse(value).value_or(Uuid())});
  return all;
}

std::string removal_key(std::int32_t node) {
  return concat("remove ", node);
}

bool is_being_removed(const MetadataImage& image, std::int32_t node) {
  return image.config({kNoteType, kChangeNotes}, removal_key(node)).has_value();
}

bool was_ever_removed(const MetadataImage& image, std::int32_t node) {
  return image.config({kNoteType, kRemovedNotes}, concat(node)).has_value();
}

bool was_removed(const MetadataImage& image, std::int32_t node, const Uuid& identity) {
  const auto identities = image.config({kNoteType, kRemovedNotes}, concat(node));
  return identities && identities->contains(identity.to_string());
}

std::string removed_node_text(std::int32_t node) {
  return concat("Node ", node,
                " was removed from the cluster. To add it again, start it with empty log directories");
}

std::optional<std::int64_t> newest_survey(const MetadataImage& image) {
  return parse_number<std::int64_t>(image.config({kNoteType, kSurveyNotes}, kSurveyKey).value_or(""));
}

}  // namespace barnabas::controller
