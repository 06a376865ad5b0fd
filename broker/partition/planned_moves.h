// Carries out the moves between this broker's log directories that the controller has planned.
#pragma once

#include <map>

#include "broker/partition/replica_moves.h"
#include "controller/image/metadata_image.h"

namespace barnabas::broker {

// Used on the thread that publishes images. The references must outlive it.
class PlannedDirectoryMoves {
 public:
  PlannedDirectoryMoves(std::int32_t broker, storage::LogManager& logs, ReplicaMoves& moves)
      : broker_(broker), logs_(logs), moves_(moves) {}

  // Begins the moves that the image asks for, again if they have failed. Ends those that it has withdrawn.
  void follow(const controller::MetadataImage& image);

 private:
  void move(const TopicPartition& name, const Uuid& directory);

  const std::int32_t broker_;
  storage::LogManager& logs_;
  ReplicaMoves& moves_;
  std::map<TopicPartition, Uuid> planned_;
};

}  // namespace barnabas::broker
