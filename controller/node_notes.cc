#include "controller/node_notes.h"

#include "common/strings/text.h"

namespace barnabas::controller {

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
