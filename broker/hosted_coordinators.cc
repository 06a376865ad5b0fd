#include "broker/hosted_coordinators.h"

#include <utility>

#include "broker/configs/component_settings.h"
#include "broker/configs/group_configs.h"
#include "coordinators/internal_topics.h"

namespace barnabas::broker {
namespace {

std::unique_ptr<Peers> peers_for(std::string_view purpose, const SharedParts& shared) {
  network::IoThreads& threads = shared.environment.scheduler;
  return std::make_unique<Peers>(
      threads, threads.shared_loop(0), shared.metadata,
      PeerListener{shared.listeners.inter_broker_name, shared.environment.broker_security}, purpose,
      shared.identity.node_id);
}

}  // namespace

HostedCoordinators::HostedCoordinators(SharedParts& shared, PartitionManager& partitions,
                                       const Controller& controller, client::Sender& own_client)
    : share_log(partitions, shared.environment.clock, std::string(kShareGroupStateTopic), 0,
                load_buffer_bytes(*shared.configs.layers(), "share.coordinator.load.buffer.size"),
                share_state_codec(*shared.configs.layers())),
      share_states(share_state_settings(*shared.configs.layers()), shared.environment.clock,
                   shared.environment.scheduler, share_log),
      persister_router(share_states, shared.metadata, shared.identity.node_id),
      persister({persister_router, shared.environment.scheduler,
                 [this] { return share_states.topic_exists(); },
                 [create = controller.create_topic](Task done) {
                   create(std::string(kShareGroupStateTopic), std::move(done));
                 }}),
      dead_letters({shared.environment.clock, shared.environment.scheduler, shared.metadata,
                    [&shared] { return shared.configs.layers(); }, controller.create_topics,
                    [this, &own_client, own_id = shared.identity.node_id](
                        std::int32_t broker, std::unique_ptr<client::Call> call) {
                      if (broker != own_id) return dead_letter_peers->send(broker, std::move(call));
                      own_client.send({client::Target::Kind::kNode, broker}, std::move(call));
                    }}),
      share_partitions(partitions, {persister, shared.environment.clock, shared.environment.scheduler,
                                    [&shared](const std::string& group_id) {
                                      return share_group_config(*shared.configs.layers(),
                                                                *shared.metadata.get(), group_id);
                                    },
                                    &dead_letters, [&shared] { return shared.metadata.get()->offset(); }}),
      group_log(
          partitions, shared.environment.clock, std::string(kGroupMetadataTopic), 0,
          load_buffer_bytes(*shared.configs.layers(), "offsets.load.buffer.size"),
          static_cast<records::Codec>(shared.configs.layers()->integer("offsets.topic.compression.codec"))),
      groups(group_settings(*shared.configs.layers()), shared.environment.clock, shared.environment.random,
             shared.environment.scheduler, group_log),
      marker_writer(partitions, shared.environment.clock, shared.environment.scheduler,
                    [this](std::int32_t partition, const transactions::Marker& marker, auto ended) {
                      groups.end_transaction(partition, marker, std::move(ended));
                    }),
      marker_router(marker_writer, shared.metadata, shared.identity.node_id),
      transaction_log(partitions, shared.environment.clock, std::string(kTransactionStateTopic), -1,
                      load_buffer_bytes(*shared.configs.layers(), "transaction.state.log.load.buffer.size")),
      producer_ids(controller.allocate_producer_ids),
      transactions(transaction_settings(*shared.configs.layers()),
                   {shared.environment.clock, shared.environment.scheduler, transaction_log, producer_ids,
                    marker_router}),
      transaction_router(transactions, shared.metadata, shared.identity.node_id),
      marker_peers(peers_for("markers", shared)),
      verification_peers(peers_for("transactions", shared)),
      share_peers(peers_for("share-state", shared)),
      dead_letter_peers(peers_for("dead-letters", shared)) {
  marker_router.use(*marker_peers);
  transaction_router.use(*verification_peers);
  persister_router.use(*share_peers);
}

void HostedCoordinators::shut_down() {
  transactions.shut_down();
  groups.shut_down();
  share_partitions.shut_down();
  persister.shut_down();
  share_states.shut_down();
}

void HostedCoordinators::disconnect() {
  for (Peers* peers :
       {marker_peers.get(), verification_peers.get(), share_peers.get(), dead_letter_peers.get()})
    peers->stop();
}

}  // namespace barnabas::broker
