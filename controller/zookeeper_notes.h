// What the metadata remembers of the users and ACLs that it has taken from ZooKeeper.
#pragma once

#include <string>
#include <string_view>

#include "controller/image/metadata_image.h"

namespace barnabas::controller {

// Notes are ConfigRecords of this type. Apache Kafka and earlier versions keep them, and no API shows or
// changes them. node/zookeeper/security_changes.h describes their content.
inline constexpr ConfigResourceType kNoteType = ConfigResourceType::kUnknown;
inline constexpr std::string_view kImportedNote = "imported";

// Whether the metadata has taken over what is below this node of ZooKeeper, such as /kafka-acl.
inline bool has_imported(const MetadataImage& image, const std::string& root) {
  return image.config({kNoteType, root}, kImportedNote).has_value();
}

}  // namespace barnabas::controller
