// Test fixture: sends encoded requests of transactional clients to the partitions of a broker.
#pragma once

#include "broker/handlers/records/apis.h"
#include "broker/handlers/transactions/apis.h"
#include "broker/partition/marker_writer.h"
#include "broker/tests/support/partition_world.h"
#include "broker/tests/support/scripted_gate.h"
#include "broker/tests/support/stand_ins.h"
#include "dispatch/tests/support/call.h"
#include "records/batch_builder.h"

namespace barnabas::broker::testing {

using protocol::DescribeProducersRequest;
using protocol::DescribeProducersResponse;
using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using protocol::ProduceRequest;
using protocol::ProduceResponse;
using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;
using transactions::TransactionGate;

inline constexpr std::int16_t kOldErrors = 10, kAbortable = 11, kAdding = 12;

inline ErrorCode error_of(std::int16_t code) {
  return static_cast<ErrorCode>(code);
}

struct Producer {
  std::int64_t id = 40;
  std::int16_t epoch = 0;
};

class Transactions : public ::testing::Test {
 protected:
  void SetUp() override {
    add<ProduceRequest, ProduceResponse>([this](const auto& context, auto&& request, auto reply) {
      handle_produce(context, *produce_service_, std::move(request), std::move(reply));
    });
    add<FetchRequest, FetchResponse>([this](const auto& context, auto&& request, auto reply) {
      handle_fetch(context, *fetch_service_, std::move(request), std::move(reply));
    });
    add<ListOffsetsRequest, ListOffsetsResponse>([this](const auto& context, auto&& request, auto reply) {
      handle_list_offsets(context, *world.partitions, world.clock, std::move(request), std::move(reply));
    });
    add<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
        [this](const auto& context, auto&& request, auto reply) {
          handle_write_txn_markers(context, {*markers_, *world.partitions, metadata_}, std::move(request),
                                   std::move(reply));
        });
    add<DescribeProducersRequest, DescribeProducersResponse>(
        [this](const auto& context, auto&& request, auto reply) {
          handle_describe_producers(context, *world.partitions, std::move(request), std::move(reply));
        });
    TopicRules rules;
    storage::LogConfig log;
    log.segment_bytes = 400;  // a few batches
    rules.log = std::make_shared<storage::LogConfig>(log);
    world.create_topic("orders", 2, rules);
    connect();
    lead_coordinators(9);
  }
  // Sets the leader epoch of the transaction coordinators in the metadata.
  void lead_coordinators(std::int32_t leader_epoch) {
    controller::ImageBuilder builder(*world.image());
    protocol::TopicRecord topic;
    topic.name = "__transaction_state";
    topic.topic_id = Uuid::reserved(150);
    protocol::PartitionRecord partition;
    partition.partition_id = 0;
    partition.topic_id = topic.topic_id;
    partition.replicas = partition.isr = {testing::kBrokerId};
    partition.leader = testing::kBrokerId;
    partition.leader_epoch = leader_epoch;
    partition.directories = {controller::kDirectoryUnassigned};
    ASSERT_TRUE(builder.apply(topic) && builder.apply(partition));
    metadata_.set(builder.build(1'000, 1, 0));
  }
  template <class Request, class Response, class Handler>
  void add(Handler handler) {
    apis_.add<Request, Response>(std::move(handler));
  }
  void connect() {
    produce_service_.emplace(ProduceService{*world.partitions, world.clock, traffic_, verifier});
    fetch_service_.emplace(FetchService{*world.partitions, sessions_, world.scheduler, traffic_});
    markers_.emplace(*world.partitions, world.clock, world.scheduler,
                     [this](std::int32_t partition, const transactions::Marker&, auto ended) {
                       ended_groups.push_back(partition);
                       ended(ErrorCode::kNone);
                     });
  }
  void restart(bool clean) {
    world.restart(clean);
    connect();
  }

  static Buffer batch(Producer producer, std::int32_t sequence, const std::string& value,
                      bool transactional = true) {
    records::BatchOptions options;
    options.producer_id = producer.id;
    options.producer_epoch = producer.epoch;
    options.base_sequence = sequence;
    options.transactional = transactional;
    records::BatchBuilder builder(options);
    builder.add(1'700'000'000'000, std::nullopt, as_bytes(value));
    return builder.build();
  }
  // Builds a request with one batch for each partition from 0 on, or with all batches for `partition`.
  ProduceRequest request_of(std::vector<Buffer> batches, std::int16_t acks = -1,
                            std::optional<std::int32_t> partition = std::nullopt) {
    ProduceRequest request;
    request.transactional_id = "tx";
    request.acks = acks;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "orders";
    topic.topic_id = world.topic_id("orders");
    for (std::size_t i = 0; i < batches.size(); ++i) {
      auto& data = topic.partition_data.emplace_back();
      data.index = partition.value_or(static_cast<std::int32_t>(i));
      data.records = Payload::own(std::move(batches[i]));
    }
    return request;
  }
  // Produces a batch to partition 0 and returns the error code.
  ErrorCode produce(Buffer bytes, std::int16_t version = kAdding) {
    const auto response = caller.call<ProduceResponse>(request_of({std::move(bytes)}), version);
    return error_of(response.responses.at(0).partition_responses.at(0).error_code);
  }
  ErrorCode write(Producer producer, std::int32_t sequence, const std::string& value) {
    return produce(batch(producer, sequence, value));
  }
  ErrorCode plain(const std::string& value) { return produce(batch_of({value})); }

  static WriteTxnMarkersRequest::WritableTxnMarker marker_of(Producer producer, bool commit,
                                                             std::int32_t coordinator_epoch = 0,
                                                             std::int8_t transaction_version = 0) {
    WriteTxnMarkersRequest::WritableTxnMarker marker;
    marker.producer_id = producer.id;
    marker.producer_epoch = producer.epoch;
    marker.transaction_result = commit;
    marker.coordinator_epoch = coordinator_epoch;
    marker.transaction_version = transaction_version;
    auto& topic = marker.topics.emplace_back();
    topic.name = "orders";
    topic.partition_indexes = {0};
    return marker;
  }
  ErrorCode end(WriteTxnMarkersRequest::WritableTxnMarker marker, std::int16_t version = 2) {
    WriteTxnMarkersRequest request;
    request.markers.push_back(std::move(marker));
    const auto response = caller.call<WriteTxnMarkersResponse>(request, version);
    EXPECT_EQ(response.markers.at(0).producer_id, request.markers.at(0).producer_id);
    return error_of(response.markers.at(0).topics.at(0).partitions.at(0).error_code);
  }
  ErrorCode commit(Producer producer) { return end(marker_of(producer, true)); }
  ErrorCode abort(Producer producer) { return end(marker_of(producer, false)); }

  FetchRequest fetch_request(std::int64_t offset, std::int32_t max_wait_ms = 0) {
    FetchRequest request;
    request.max_wait_ms = max_wait_ms;
    request.min_bytes = 1;
    request.isolation_level = 1;
    auto& topic = request.topics.emplace_back();
    topic.topic = "orders";
    auto& partition = topic.partitions.emplace_back();
    partition.fetch_offset = offset;
    partition.partition_max_bytes = 1 << 20;
    return request;
  }
  FetchResponse::PartitionData fetch(std::int64_t offset) {
    return caller.call<FetchResponse>(fetch_request(offset), 12).responses.at(0).partitions.at(0);
  }
  // Returns the values that a read_committed consumer delivers from `offset` on. Like a client, drops the
  // batches of an aborted producer from the transaction's first offset to its abort marker.
  std::vector<std::string> committed_from(std::int64_t offset) {
    std::vector<std::string> values;
    while (true) {
      auto data = fetch(offset);
      EXPECT_EQ(data.error_code, 0);
      if (data.error_code != 0 || data.records->empty()) return values;
      EXPECT_TRUE(data.aborted_transactions.has_value());
      auto aborted = *data.aborted_transactions;
      std::set<std::int64_t> aborting;
      records::BatchSplitter splitter(data.records->contiguous());
      records::BatchView view;
      while (splitter.next(view) == records::SplitOutcome::kBatch) {
        std::erase_if(aborted, [&](const auto& entry) {
          if (entry.first_offset > view.last_offset()) return false;
          aborting.insert(entry.producer_id);
          return true;
        });
        records::BatchRecords walk(view);
        while (const auto* record = walk.next()) {
          if (view.is_control()) {
            if (!records::parse_end_transaction(*record)->committed) aborting.erase(view.producer_id());
          } else if (walk.offset() >= offset &&
                     !(view.is_transactional() && aborting.contains(view.producer_id()))) {
            values.emplace_back(as_text(*record->value));
          }
        }
        offset = std::max(offset, view.next_offset());
      }
    }
  }
  std::int64_t list(std::int8_t isolation, std::int64_t timestamp) {
    ListOffsetsRequest request;
    request.isolation_level = isolation;
    auto& topic = request.topics.emplace_back();
    topic.name = "orders";
    topic.partitions.emplace_back().timestamp = timestamp;
    return caller.call<ListOffsetsResponse>(request, 10).topics.at(0).partitions.at(0).offset;
  }
  std::int64_t list_latest(std::int8_t isolation) { return list(isolation, -1); }
  storage::Log& log() { return (*world.partitions->find("orders", 0))->log(); }

  testing::PartitionWorld world;
  testing::ScriptedGate gate;
  bool verification = true;
  TransactionVerifier verifier{
      gate, world.clock, world.scheduler, {.enabled = [this] { return verification; }}};
  std::vector<std::int32_t> ended_groups;

 private:
  NoTraffic traffic_;
  FetchSessionCache sessions_{{}, world.clock, seeded_random(2)};
  std::optional<ProduceService> produce_service_;
  std::optional<FetchService> fetch_service_;
  std::optional<MarkerWriter> markers_;
  MetadataCache metadata_;
  dispatch::ApiTable apis_;
  dispatch::Dispatcher dispatcher_{apis_, world.clock, nullptr};

 protected:
  dispatch::testing::Caller caller{dispatcher_};
};

}  // namespace barnabas::broker::testing
