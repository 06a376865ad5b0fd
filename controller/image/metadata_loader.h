// Replays batches of the metadata log into images, including metadata transactions.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "controller/image/image_builder.h"

namespace barnabas::controller {

struct BatchPosition {
  BatchPosition() = default;
  BatchPosition(std::int64_t last, std::int32_t leader_epoch, std::int64_t timestamp)
      : last_offset(last), epoch(leader_epoch), timestamp_ms(timestamp) {}

  std::int64_t last_offset = -1;
  std::int32_t epoch = -1;
  std::int64_t timestamp_ms = -1;
};

// Holds the latest image and the stable one, which may be published. They differ during a metadata
// transaction (KIP-868): the stable image is the one before its begin. Used only on the controller's thread.
class MetadataLoader {
 public:
  explicit MetadataLoader(std::shared_ptr<const MetadataImage> start);

  // The loader's state after one more batch.
  struct Next {
    std::shared_ptr<const MetadataImage> latest;
    std::shared_ptr<const MetadataImage> before;  // the stable image while a transaction is open, else null
    ImageChanges changes;                         // of the stable image
    ImageChanges held_back;                       // of the open transaction
  };
  // Replays the records of one batch, all or none, without changing the loader. take() applies the result;
  // the loader must not change in between.
  MetadataResult<Next> prepare(const MetadataRecords& records, const BatchPosition& position) const;
  void take(Next next);
  // prepare() and take().
  MetadataResult<void> replay(const MetadataRecords& records, const BatchPosition& position);
  // State that is in no metadata record; each call makes a new image at the same offset.
  void set_controller_id(std::int32_t controller_id);
  void set_kraft_version(std::int16_t version);

  // Includes the records of an open transaction.
  const std::shared_ptr<const MetadataImage>& latest() const { return latest_; }
  // Excludes the records of an open transaction.
  const std::shared_ptr<const MetadataImage>& stable() const { return in_transaction() ? before_ : latest_; }
  bool in_transaction() const { return before_ != nullptr; }
  // Returns the changes of stable() since the previous call.
  ImageChanges take_changes();
  // For a loader that takes the place of another one.
  void replace_changes(ImageChanges changes) { changes_ = std::move(changes); }

 private:
  // Applies `change` to the latest image and to the one before an open transaction.
  void amend(const std::function<void(ImageBuilder&)>& change);

  std::shared_ptr<const MetadataImage> latest_;
  std::shared_ptr<const MetadataImage> before_;  // as in Next
  ImageChanges changes_;
  ImageChanges held_back_;
};

}  // namespace barnabas::controller
