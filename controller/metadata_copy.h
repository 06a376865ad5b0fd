// The metadata of a node that follows the log of the active controller.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "common/bytes.h"
#include "controller/image/metadata_loader.h"
#include "controller/log/control_records.h"
#include "controller/log/history_file.h"
#include "controller/metadata_error.h"
#include "controller/node_commands.h"
#include "records/batch.h"

namespace barnabas::controller {

// Turns batches and snapshots of another node's metadata log into images. Keeps no files: after a restart,
// the node reads the log again from the controller. Records are applied once a majority of the quorum has
// them. Not thread-safe.
class MetadataCopy {
 public:
  explicit MetadataCopy(const std::string& cluster_id);

  // Where the next fetch begins: offset, and epoch of the record before it.
  OffsetAndEpoch end() const;
  // Takes the batches that follow end(), and applies those below `high_watermark`, as well as earlier ones.
  // After an error this copy cannot follow the metadata any further, but a new copy may succeed.
  MetadataResult<void> take(ByteView batches, std::int64_t high_watermark);
  // The leader does not have the last records: drops those that are not applied.
  void truncate() { waiting_.clear(); }
  // Replaces the whole state.
  MetadataResult<void> load(const OffsetAndEpoch& id, ByteView snapshot);
  void set_controller_id(std::int32_t id) { loader_.set_controller_id(id); }

  // The offset after the last applied record.
  std::int64_t applied_end() const { return applied_.offset; }
  const HistoryMark& last_applied() const { return last_applied_; }
  std::shared_ptr<const MetadataImage> image() const { return loader_.stable(); }
  ImageChanges take_changes() { return loader_.take_changes(); }
  // From the log; empty if the quorum is configured with controller.quorum.voters.
  const VoterSet& voters() const { return voters_; }

 private:
  static std::shared_ptr<const MetadataImage> empty_image(const std::string& cluster_id);
  MetadataResult<void> apply(const records::BatchView& batch);
  void learn(const QuorumFacts& facts);

  MetadataLoader loader_;
  VoterSet voters_;
  OffsetAndEpoch applied_{0, 0};
  HistoryMark last_applied_;
  std::deque<Buffer> waiting_;  // batches that are not committed yet, as far as is known here
};

}  // namespace barnabas::controller
