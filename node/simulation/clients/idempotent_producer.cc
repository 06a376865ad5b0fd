// Has up to five requests in flight. As Java's producer does, it sends further batches to a new leader while
// earlier ones still wait at the old one.
#include <list>

#include "node/simulation/clients/requests.h"
#include "node/simulation/clients/stream.h"
#include "node/simulation/clients/workload.h"
#include "protocol/messages/init_producer_id_request.h"
#include "protocol/messages/init_producer_id_response.h"

namespace barnabas::node::simulation {
namespace {

class IdempotentProducer final : public Workload {
 public:
  IdempotentProducer(Scene scene, const char* topic) : Workload(scene), topic_(topic) {}

  void step() override {
    if (stream_ && topic_ == kRenewed && !client_.states().contains(stream_->partition())) give_up();
    if (waiting_.empty()) {
      maybe_rest_until_expiry();
      choose_stream();
      for (int left = dice_.pick({1, 1, 2, 5}); left > 0; --left) waiting_.push_back(stream_->next_batch());
    }
    flush();
  }

  void finish() override {
    if (topic_ != kRenewed && !waiting_.empty()) flush();
  }

 private:
  static constexpr std::int16_t kVersion = 13;
  static constexpr std::size_t kInFlight = 5;

  void choose_stream() {
    const Partition partition = client_.any_partition(topic_);
    stream_ = nullptr;
    if (dice_.one_in(renewal_odds_)) streams_.erase(partition);
    if (!streams_.contains(partition)) {
      protocol::InitProducerIdRequest request;
      request.transactional_id.reset();
      const auto given = client_.ask<protocol::InitProducerIdResponse>(client_.any_broker(), request, 4);
      if (!history_.producer_ids.insert(given.producer_id).second)
        violate("nothing_goes_back", concat("the producer id ", given.producer_id, " is given twice"));
      streams_.try_emplace(partition, history_, partition, given.producer_id, given.producer_epoch);
    }
    stream_ = &streams_.at(partition);
  }

  void give_up() {
    waiting_.clear();
    streams_.erase(Partition(std::exchange(stream_, nullptr)->partition()));
  }

  void flush() {
    const int leader = client_.leader(stream_->partition());
    auto& line = lines_[leader];
    if (!line || !line->is_reusable()) line = std::make_unique<Connection>(leader);
    for (Stream::Batch& batch : waiting_) line->send(stream_->request_for(batch), kVersion);
    if (reads_ && !line->has_news(dice_.up_to(1s))) read_end(leader);
    // After an expiry, a leader cannot tell a producer that it has forgotten from one that it has not met
    // yet.
    if (!line->has_news(dice_.up_to(kAnswerTime)) && waiting_.size() < kInFlight && !plan_.producer_time)
      overtake(leader);
    try {
      for (; !waiting_.empty(); waiting_.pop_front())
        stream_->settle(waiting_.front(), line->receive<protocol::ProduceResponse>(kVersion), leader, true);
    } catch (const Setback& setback) {
      if (is_about_sequence(setback.code)) give_up();
      throw;
    }
  }

  // Finds out whether consumers get the records for which the producer still waits.
  void read_end(int leader) {
    Ledger& ledger = history_.ledger(stream_->partition());
    try {
      const std::int64_t end = ledger.end();
      ledger.read(fetch(client_, leader, stream_->partition(), end, 3000), end, leader);
    } catch (const Setback& setback) {
      note_detail(setback.text);
    }
  }

  void overtake(int old_leader) {
    client_.forget();
    const int leader = client_.leader(stream_->partition());
    if (leader == old_leader) return;
    reach("overtaking_batches");
    Stream::Batch& batch = waiting_.emplace_back(stream_->next_batch());
    const auto response =
        client_.exchange<protocol::ProduceResponse>(leader, stream_->request_for(batch), kVersion);
    stream_->settle(batch, response, leader, false);
    throw Setback{"the leader has changed"};
  }

  const std::string topic_;
  const int renewal_odds_ = dice_.pick({1, 2, 20, 1000});
  const bool reads_ = !plan_.is_redundant;  // Meanwhile, no batch goes to a new leader.
  std::map<Partition, Stream> streams_;
  Stream* stream_ = nullptr;  // of the waiting batches
  std::list<Stream::Batch> waiting_;
  std::map<int, std::unique_ptr<Connection>> lines_;
};

}  // namespace

std::unique_ptr<Workload> idempotent_producer(Scene scene, const char* topic) {
  return std::make_unique<IdempotentProducer>(scene, topic);
}

}  // namespace barnabas::node::simulation
