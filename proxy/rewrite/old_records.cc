#include "proxy/rewrite/old_records.h"

#include <algorithm>

#include "protocol/error_code.h"
#include "records/legacy/down_conversion.h"
#include "records/legacy/message.h"
#include "records/legacy/up_conversion.h"
#include "records/legacy/wrapper.h"

namespace barnabas::proxy {
namespace {

using protocol::ErrorCode;
using records::RecordError;

std::int16_t error_code_of(RecordError error) {
  switch (error) {
    case RecordError::kCorruptMessage:
      return protocol::wire(ErrorCode::kCorruptMessage);
    case RecordError::kInvalidRecord:
      return protocol::wire(ErrorCode::kInvalidRecord);
    case RecordError::kInvalidTimestamp:
      return protocol::wire(ErrorCode::kInvalidTimestamp);
    case RecordError::kUnsupportedForMessageFormat:
      return protocol::wire(ErrorCode::kUnsupportedForMessageFormat);
    case RecordError::kMessageTooLarge:
      return protocol::wire(ErrorCode::kMessageTooLarge);
    case RecordError::kUnsupportedCompressionType:
      return protocol::wire(ErrorCode::kUnsupportedCompressionType);
    case RecordError::kUnknown:
      break;
  }
  return protocol::wire(ErrorCode::kUnknownServerError);
}

// Decompresses batches and messages while the allowance lasts, and adds the size of messages to
// `message_bytes`. That costs much less than compressing them again.
bool unpacks_within(ByteView bytes, Allowance& allowance, std::size_t& message_bytes) {
  records::BatchSplitter splitter(bytes);
  for (records::BatchView batch; allowance.may_go_on(message_bytes);) {
    const std::size_t start = splitter.position();
    const records::SplitOutcome outcome = splitter.next(batch);
    if (outcome == records::SplitOutcome::kBatch) {
      if (!batch.codec_is_known() || !batch.is_compressed()) continue;
      records::BatchRecords walk(batch, allowance.limits());
      while (walk.next() != nullptr) continue;
      allowance.count(batch, walk);
      continue;
    }
    if (outcome != records::SplitOutcome::kLegacy) return true;
    const auto wrapper = records::parse_message(bytes.subspan(start, splitter.position() - start));
    if (!wrapper || !wrapper->value || wrapper->codec_number() == 0 ||
        wrapper->codec_number() >= static_cast<int>(records::Codec::kZstd))
      continue;
    records::InnerMessages inner(*wrapper, allowance.limits().max_batch_bytes);
    auto next = inner.next();
    for (; next && !next->empty(); next = inner.next()) message_bytes += next->size();
    if (!next) return false;
  }
  return false;
}

}  // namespace

bool OldProduce::fits(const protocol::ProduceRequest& request, Allowance allowance) {
  std::size_t bytes = 0;
  for (const auto& topic : request.topic_data)
    for (const auto& one : topic.partition_data)
      if (one.records && !unpacks_within(one.records->contiguous(), allowance, bytes)) return false;
  return true;
}

bool OldFetch::fits(const protocol::FetchResponse& response, Allowance allowance) {
  std::size_t bytes = 0;
  for (const auto& topic : response.responses)
    for (const auto& one : topic.partitions)
      if (one.records && !unpacks_within(one.records->contiguous(), allowance, bytes)) return false;
  return true;
}

void OldProduce::ask(protocol::ProduceRequest& request) {
  std::size_t all_bytes = 0, count = 0;
  for (const auto& topic : request.topic_data) {
    count += topic.partition_data.size();
    for (const auto& one : topic.partition_data) all_bytes += one.records ? one.records->size() : 0;
  }
  for (auto& topic : request.topic_data) {
    std::erase_if(topic.partition_data, [&](auto& partition) {
      const ByteView messages = partition.records ? partition.records->contiguous() : ByteView();
      if (records::is_empty_message_set(messages)) {
        answered_.push_back({topic.name, partition.index, 0});
        return true;
      }
      // The partitions share the limit, evenly or by their sizes.
      const std::size_t most = records::UpConversion().max_expanded_bytes;
      auto converted = records::up_convert(
          messages, {.max_expanded_bytes = std::max(most / count, most * messages.size() / all_bytes)});
      if (!converted) {
        answered_.push_back({topic.name, partition.index, error_code_of(converted.error().error)});
        return true;
      }
      partition.records = Payload::own(std::move(converted->batch));
      return false;
    });
  }
  std::erase_if(request.topic_data, [](const auto& topic) { return topic.partition_data.empty(); });
}

void OldProduce::answer(protocol::ProduceResponse& response) const {
  if (answered_.empty()) return;
  std::map<std::string, std::size_t> indexes;
  for (std::size_t at = 0; at < response.responses.size(); ++at)
    indexes.emplace(response.responses[at].name, at);
  for (const Answered& own : answered_) {
    const auto [index, is_new] = indexes.try_emplace(own.topic, response.responses.size());
    if (is_new) response.responses.emplace_back().name = own.topic;
    auto& partition = response.responses[index->second].partition_responses.emplace_back();
    partition.index = own.partition;
    partition.error_code = own.error_code;
    partition.base_offset = -1;
  }
}

void OldFetch::ask(const protocol::FetchRequest& request) {
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions)
      offsets_[{topic.topic, partition.partition}] = partition.fetch_offset;
  }
}

void OldFetch::answer(protocol::FetchResponse& response) const {
  records::DownConversion conversion;
  conversion.magic = *records::message_format_of_fetch(version_);
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitions) {
      if (!partition.records || partition.records->empty()) continue;
      const auto offset = offsets_.find({topic.topic, partition.partition_index});
      conversion.first_offset = offset == offsets_.end() ? 0 : offset->second;
      auto converted = records::down_convert(partition.records->contiguous(), conversion);
      if (!converted) partition.error_code = error_code_of(converted.error());
      partition.records = converted ? Payload::own(std::move(*converted)) : Payload();
    }
  }
}

}  // namespace barnabas::proxy
