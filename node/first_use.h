// Whether a node can give up the cluster that it has begun, in order to join another one.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "common/result.h"
#include "controller/image/metadata_image.h"
#include "node/node.h"

namespace barnabas::node {

// Notices the first data of clients. Create it when the broker has started; the broker must outlive it, but
// may stop. Any thread.
class FirstUse {
 public:
  explicit FirstUse(const Node& node);

  // The topics so far come from the node's settings, and the next start would create them again.
  void prepared();
  // Whether there are records, other topics, ACLs, quotas, users or settings.
  bool has_happened() const;

 private:
  using Image = std::shared_ptr<const controller::MetadataImage>;

  const Node& node_;
  const Image started_;
  std::atomic<Image> prepared_;
};

// Deletes the partitions, the metadata and the identity of a stopped node. Other files stay.
Result<void, std::string> erase_cluster(storage::FileSystem& files,
                                        const std::vector<std::string>& directories);

}  // namespace barnabas::node
