#include "proxy/encryption/batch_search.h"

#include <algorithm>
#include <map>
#include <optional>

#include "protocol/error_code.h"
#include "protocol/messages/describe_producers_request.h"
#include "protocol/messages/describe_producers_response.h"
#include "protocol/messages/fetch_request.h"
#include "protocol/messages/fetch_response.h"
#include "protocol/messages/list_offsets_request.h"
#include "protocol/messages/list_offsets_response.h"
#include "protocol/messages/metadata_request.h"
#include "protocol/messages/metadata_response.h"
#include "proxy/filters/allowance.h"
#include "records/batch.h"
#include "records/sequences.h"

namespace barnabas::proxy {
namespace {

// Reads the log from its end, in windows that double. Its requests keep it alive.
class BatchSearch : public std::enable_shared_from_this<BatchSearch> {
 public:
  BatchSearch(client::Sender& sender, SoughtBatch batch, std::function<void(SearchOutcome)> done)
      : sender_(sender), batch_(std::move(batch)), done_(std::move(done)) {}

  void begin(std::optional<std::int64_t> known_offset, std::atomic<std::int32_t>* leader) {
    known_offset_ = known_offset;
    shared_leader_ = leader;
    if (known_offset && *known_offset < 0) return fail(false);  // another proxy has split it again
    if (leader != nullptr && *leader >= 0) return ask_leader(*leader);
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics->emplace_back().name = batch_.topic;
    ask(std::move(request), &BatchSearch::take_leader);
  }

 private:
  static constexpr std::int16_t kLastVersionWithNames = 12;
  static constexpr std::int32_t kFetchBytes = 1 << 20;
  static constexpr std::size_t kMaxReadBytes = std::size_t{1} << 30, kMaxKeptBytes = 2 * kMaxUnpackedBytes;

  template <class Request, class Response>
  void ask(Request request, void (BatchSearch::*take)(const Response&)) {
    const auto taken = [self = shared_from_this(), take](const Result<Response, client::Error>& response) {
      // A proxy stops its own client before it has answered its last requests.
      if (!response && response.error().kind == client::Error::Kind::kStopped) return self->fail(true);
      if (!response && self->target_.node < 0) return self->done_(unexpected(SearchFailure::kNoContact));
      if (!response) return self->fail(response.error().may_pass());
      ((*self).*take)(*response);
    };
    sender_.send(target_,
                 client::make_call<Response>(
                     std::move(request),
                     {.timeout = std::chrono::seconds(5), .max_version = kLastVersionWithNames}, taken));
  }

  void fail(bool may_pass) {
    done_(unexpected(may_pass ? SearchFailure::kTemporary : SearchFailure::kLasting));
  }

  void fail_as_gone() { done_(unexpected(SearchFailure::kGone)); }
  void fail_as_other() { done_(unexpected(SearchFailure::kOtherRecords)); }

  // The first of `items`. Null if the search has failed instead.
  template <class Item>
  const Item* checked(const std::vector<Item>* items) {
    const bool has_item = items != nullptr && !items->empty();
    if (has_item && items->front().error_code == 0) return &items->front();
    fail(!has_item ||
         client::refusal(protocol::error_from_wire(items->front().error_code), "").error().may_pass());
    return nullptr;
  }
  template <class Topic>
  const auto* partition_in(const std::vector<Topic>& topics) {
    return checked(topics.empty() ? nullptr : &topics.front().partitions);
  }

  std::int32_t distance_to(std::int32_t sequence) const {
    return records::sequence_distance(batch_.sequence, sequence);
  }

  void take_leader(const protocol::MetadataResponse& response) {
    const auto* known = checked(&response.topics);
    if (known == nullptr) return;
    for (const auto& partition : known->partitions)
      if (partition.partition_index == batch_.partition) return ask_leader(partition.leader_id);
    fail(true);
  }

  void ask_leader(std::int32_t leader) {
    if (leader < 0) return fail(true);
    target_ = {client::Target::Kind::kNode, leader};
    if (shared_leader_ != nullptr) *shared_leader_ = leader;
    if (known_offset_ && !batch_.is_of_transaction) return read_known();
    protocol::DescribeProducersRequest request;
    request.topics.emplace_back().name = batch_.topic;
    request.topics[0].partition_indexes = {batch_.partition};
    ask(std::move(request), &BatchSearch::take_producers);
  }

  // A later sequence proves nothing, because a broker lets an unknown producer begin anywhere.
  void take_producers(const protocol::DescribeProducersResponse& response) {
    const auto* partition = partition_in(response.topics);
    if (partition == nullptr) return;
    const auto writer = std::ranges::find_if(partition->active_producers, [this](const auto& one) {
      return one.producer_id == batch_.producer && one.producer_epoch == batch_.epoch &&
             one.last_sequence >= 0 && distance_to(one.last_sequence) >= 0;
    });
    if (writer == partition->active_producers.end()) return known_offset_ ? fail_as_other() : finish();
    if (batch_.is_of_transaction) transaction_start_ = writer->current_txn_start_offset;
    if (transaction_start_ < 0) return fail_as_other();
    known_offset_ ? read_known() : ask_offset(-2, &BatchSearch::take_start);
  }

  void read_known() {
    if (*known_offset_ < transaction_start_) return fail_as_other();
    log_start_ = from_ = next_ = *known_offset_;
    until_ = next_ + batch_.count;
    read_on();
  }

  void ask_offset(std::int64_t which, void (BatchSearch::*take)(const protocol::ListOffsetsResponse&)) {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    request.topics.emplace_back().name = batch_.topic;
    auto& partition = request.topics[0].partitions.emplace_back();
    partition.partition_index = batch_.partition;
    partition.timestamp = which;
    ask(std::move(request), take);
  }

  void take_start(const protocol::ListOffsetsResponse& response) {
    const auto* partition = partition_in(response.topics);
    if (partition == nullptr) return;
    log_start_ = partition->offset;
    ask_offset(-1, &BatchSearch::take_end);
  }

  // A former leader may also lack the records because its log ends before them.
  void take_later_start(const protocol::ListOffsetsResponse& response) {
    if (const auto* partition = partition_in(response.topics))
      partition->offset > next_ ? fail_as_gone() : fail(true);
  }

  void take_end(const protocol::ListOffsetsResponse& response) {
    const auto* partition = partition_in(response.topics);
    if (partition == nullptr) return;
    log_end_ = from_ = next_ = until_ = partition->offset;
    read_on();
  }

  void read_on() {
    if (next_ >= until_) {
      if (has_reached_batch_ || from_ <= log_start_) return finish();
      until_ = from_;
      next_ = from_ = std::max(log_start_, from_ - (log_end_ - from_) - batch_.count);
    }
    if (read_bytes_ > kMaxReadBytes) return fail(false);
    protocol::FetchRequest request;
    request.topics.emplace_back().topic = batch_.topic;
    auto& partition = request.topics[0].partitions.emplace_back();
    partition.partition = batch_.partition;
    partition.fetch_offset = next_;
    partition.partition_max_bytes = known_offset_ ? 1 : kFetchBytes;
    ask(std::move(request), &BatchSearch::take_records);
  }

  void take_records(const protocol::FetchResponse& response) {
    bool is_outside = false;
    response.for_each_error(
        [&](std::int16_t code) { is_outside |= code == wire(protocol::ErrorCode::kOffsetOutOfRange); });
    if (is_outside && known_offset_) return ask_offset(-2, &BatchSearch::take_later_start);
    const auto* partition = partition_in(response.responses);
    if (partition == nullptr) return;
    const std::int64_t asked = next_;
    records::BatchSplitter splitter(partition->records ? partition->records->contiguous() : ByteView());
    for (records::BatchView one; splitter.next(one) == records::SplitOutcome::kBatch;) {
      next_ = one.next_offset();
      if (one.is_control() || one.producer_id() != batch_.producer || one.producer_epoch() != batch_.epoch)
        continue;
      const std::int32_t first = distance_to(one.base_sequence());
      if (one.base_offset() < transaction_start_ && first >= -one.last_offset_delta()) return fail_as_other();
      has_reached_batch_ |= first <= 0;
      if (first < 0 || one.last_offset_delta() >= batch_.count - first) continue;
      pieces_[first].assign(one.bytes().begin(), one.bytes().end());
      kept_bytes_ += one.bytes().size();
    }
    if (next_ <= asked) return fail(true);
    read_bytes_ += splitter.position();
    if (kept_bytes_ > kMaxKeptBytes) return fail(false);
    read_on();
  }

  void finish() {
    FoundPieces found;
    for (auto& [first, bytes] : pieces_) {
      if (first != found.records.count) continue;
      const records::BatchView piece(bytes);
      const bool is_stamped = piece.timestamp_type() == records::TimestampType::kLogAppendTime;
      found.records.add(
          {piece.last_offset_delta() + 1, piece.base_offset(), is_stamped ? piece.max_timestamp() : -1});
      found.batches.push_back(std::move(bytes));
    }
    if (known_offset_ && found.records.count != batch_.count) return fail_as_gone();
    done_(std::move(found));
  }

  client::Sender& sender_;
  const SoughtBatch batch_;
  const std::function<void(SearchOutcome)> done_;
  client::Target target_;
  std::atomic<std::int32_t>* shared_leader_ = nullptr;
  std::optional<std::int64_t> known_offset_;
  std::int64_t transaction_start_ = 0, log_start_ = 0, log_end_ = 0;
  std::int64_t from_ = 0, next_ = 0, until_ = 0;  // the window
  std::size_t read_bytes_ = 0, kept_bytes_ = 0;
  bool has_reached_batch_ = false;
  std::map<std::int32_t, Buffer> pieces_;  // by the index of their first record in the batch
};

}  // namespace

void search_batch(client::Sender& sender, SoughtBatch batch, std::function<void(SearchOutcome)> done) {
  std::make_shared<BatchSearch>(sender, std::move(batch), std::move(done))->begin(std::nullopt, nullptr);
}

void read_batch(client::Sender& sender, SoughtBatch batch, std::int64_t offset,
                std::atomic<std::int32_t>& leader, std::function<void(SearchOutcome)> done) {
  std::make_shared<BatchSearch>(sender, std::move(batch), std::move(done))->begin(offset, &leader);
}

}  // namespace barnabas::proxy
