// Compares the committed metadata with the disks. It shows a false promise before a fault makes it a loss.
#pragma once

#include "controller/image/metadata_image.h"
#include "node/simulation/history.h"
#include "node/simulation/host.h"

namespace barnabas::node::simulation {

class CopyCheck {
 public:
  using Image = std::shared_ptr<const controller::MetadataImage>;

  CopyCheck(const Plan& plan, Hosts& hosts, const History& history)
      : plan_(plan), hosts_(hosts), history_(history) {}

  // Call this on a thread of that node.
  void see(const Server& server);
  void check_voters() const;

 private:
  void take(Image image);
  void check_starts(const Server& server, const controller::MetadataImage& image) const;
  void check_replicas(const Partition& partition, const controller::PartitionImage& state, Time time);
  void check_moves(const controller::MetadataImage& next) const;

  const Plan& plan_;
  Hosts& hosts_;
  const History& history_;
  Image newest_ = std::make_shared<const controller::MetadataImage>();
  std::map<std::pair<Partition, int>, std::int64_t> found_ends_;  // They save most readings of files.
  std::map<int, Time> found_since_;                               // Host::whole_since() at these readings
};

}  // namespace barnabas::node::simulation
