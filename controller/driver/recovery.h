// From the files of a metadata directory to the state in which a controller enters the quorum.
#pragma once

#include <string>

#include "controller/driver/metadata_replica.h"

namespace barnabas::controller {

struct QuorumStart {
  VoterSet voters;
  ElectionState election;
  bool is_alone = false;          // the only voter, whose whole log is committed
  bool must_name_voters = false;  // no record of the log has `voters`
  bool is_copy = false;           // the addresses in the log may be those of the originals
};

// Loads the opened replica, cuts it if it is damaged, and chooses the voters. `has_link` says whether this
// node can reach other controllers.
MetadataResult<QuorumStart> recover(MetadataReplica& replica, storage::FileSystem& files,
                                    const ControllerConfig& config, bool has_link);

// Fails if this version of Barnabas cannot work with the image's feature levels.
MetadataResult<void> check_features(const MetadataImage& image);

// The path of an empty file. It outlasts damage to the records that have added the other voters.
std::string other_voters_file(const ControllerConfig& config);

}  // namespace barnabas::controller
