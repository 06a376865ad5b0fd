// The coordinators of a broker, with their logs and their ways to the coordinators of other brokers.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/cluster/marker_router.h"
#include "broker/cluster/peers.h"
#include "broker/cluster/persister_router.h"
#include "broker/cluster/transaction_router.h"
#include "broker/partition/marker_writer.h"
#include "broker/partition/partition_log.h"
#include "broker/partition/partition_manager.h"
#include "broker/share/dead_letter_queue.h"
#include "broker/share/share_partition_manager.h"
#include "broker/shared_parts.h"
#include "client/sender.h"
#include "coordinators/groups/group_coordinator.h"
#include "coordinators/share/coordinator.h"
#include "coordinators/share/local_persister.h"
#include "coordinators/transactions/producer_ids.h"
#include "coordinators/transactions/transaction_coordinator.h"

namespace barnabas::broker {

// The members may be used on any thread. The references outlive the object.
struct HostedCoordinators {
  // What the coordinators ask of the controller.
  struct Controller {
    std::function<void(std::string topic, Task done)> create_topic;
    std::function<void(std::move_only_function<void(ProducerIds::BlockResult)>)> allocate_producer_ids;
    share::DeadLetterQueue::CreateTopics create_topics;
  };
  // `own_client` reaches the handlers of this broker.
  HostedCoordinators(SharedParts& shared, PartitionManager& partitions, const Controller& controller,
                     client::Sender& own_client);

  // Fails the waiting requests; nothing is appended afterwards.
  void shut_down();
  // Closes the connections to other brokers. Not from an I/O thread.
  void disconnect();

  PartitionLog share_log;
  share::ShareStateCoordinator share_states;
  PersisterRouter persister_router;
  share::LocalPersister persister;
  share::DeadLetterQueue dead_letters;
  share::SharePartitionManager share_partitions;
  PartitionLog group_log;
  groups::GroupCoordinator groups;
  MarkerWriter marker_writer;
  MarkerRouter marker_router;
  PartitionLog transaction_log;
  ProducerIds producer_ids;
  transactions::TransactionCoordinator transactions;
  TransactionRouter transaction_router;
  // One connection to each other broker for each kind of request.
  const std::unique_ptr<Peers> marker_peers, verification_peers, share_peers, dead_letter_peers;
};

}  // namespace barnabas::broker
