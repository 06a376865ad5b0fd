#include "broker/produce/refusal_reports.h"

#include "common/monitoring/client_events.h"
#include "records/batch.h"
#include "records/legacy/up_conversion.h"

namespace barnabas::broker {

using protocol::ErrorCode;

void report_refusal(const ProduceSource& from, const PlannedWrite& write, const AppendRefusal& refused) {
  const ErrorCode error = refused.error;
  const bool has_batch = from.version >= records::kFirstProduceWithBatches &&
                         records::peek_batch(write.payload).outcome == records::SplitOutcome::kBatch;
  const auto& transactional_id = write.answer->request().transactional_id;
  if (error == ErrorCode::kInvalidProducerEpoch && transactional_id && has_batch) {
    if (!write.answer->claim_report()) return;
    return from.client->note({.kind = ClientEvent::Kind::kFencedProducer,
                              .subject = *transactional_id,
                              .number = records::BatchView(write.payload).producer_epoch()});
  }
  const bool is_too_large = error == ErrorCode::kMessageTooLarge || error == ErrorCode::kRecordListTooLarge;
  if (!is_too_large && error != ErrorCode::kInvalidRecord && error != ErrorCode::kInvalidTimestamp &&
      error != ErrorCode::kCorruptMessage && error != ErrorCode::kUnsupportedCompressionType)
    return;
  // Kafka's Java client splits such a batch and sends the parts.
  if (error == ErrorCode::kMessageTooLarge && has_batch && records::BatchView(write.payload).count() > 1 &&
      from.client->software_name == "apache-kafka-java")
    return;
  if (!write.answer->claim_report()) return;
  from.client->note({.kind = ClientEvent::Kind::kRefusedRecords,
                     .subject = write.partition->name().topic,
                     .detail = refused.records.empty() ? refused.message : refused.records.front().message,
                     .code = protocol::wire(error),
                     .number = write.partition->rules()->max_message_bytes});
}

}  // namespace barnabas::broker
