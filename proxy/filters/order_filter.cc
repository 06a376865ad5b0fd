// Keeps the batches of an idempotent producer in order after a filter has told it to repeat one. A broker
// that does not know the producer yet would accept the next batch, and then refuse the repeated one for good.
#include <functional>
#include <map>

#include "common/strings/text.h"
#include "proxy/filters/filters.h"
#include "records/batch.h"

namespace barnabas::proxy {
namespace {

struct AwaitedBatch {
  std::int32_t sequence = 0;
  // A producer has up to five batches in flight. More are not refused, since the repeated batch may have
  // gone to another leader.
  int followers = 4;
};

// A lasting note of a connection, by BatchPlace::stream.
using AwaitedBatches = std::map<std::size_t, AwaitedBatch>;

struct BatchPlace {
  std::size_t stream = 0;  // a hash of the partition and the producer
  std::int32_t sequence = 0;
};

std::optional<BatchPlace> place_of_batch(const Name& topic, const Field& partition) {
  const Payload* payload = partition["records"].records();
  records::BatchSplitter splitter(payload == nullptr ? ByteView() : payload->contiguous());
  records::BatchView batch;
  if (splitter.next(batch) != records::SplitOutcome::kBatch || !batch.has_producer_id()) return std::nullopt;
  const std::string stream =
      concat(topic.text != nullptr ? *topic.text : topic.id->to_string(), " ", partition["index"].number(),
             " ", batch.producer_id(), " ", batch.producer_epoch());
  return BatchPlace{std::hash<std::string>()(stream), batch.base_sequence()};
}

class OrderFilter final : public Filter {
 public:
  bool begin(FilterContext& context) override {
    return context.api == protocol::ApiKey::kProduce && awaits_batch(*context.client->lasting_notes);
  }

  void on_request(FilterContext& context, Message& request) override {
    auto& awaited = context.client->lasting_notes->get<AwaitedBatches>();
    visit_names(request, [&](const Name& name) {
      if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
      const Field partitions = name.item["partition_data"];
      partitions.keep_if([&](const Field& partition) {
        const auto place = place_of_batch(name, partition);
        if (!place) return true;
        const auto found = awaited.find(place->stream);
        if (found == awaited.end()) return true;
        if (place->sequence <= found->second.sequence || found->second.followers == 0) {
          awaited.erase(found);
          return true;
        }
        --found->second.followers;
        request.is_changed = true;
        context.refuse_partition(
            name, partition,
            {protocol::ErrorCode::kNotEnoughReplicas, "The proxy waits for an earlier batch."});
        return false;
      });
      return partitions.size() == 0 ? Fate::kLeaves : Fate::kStays;
    });
  }
};

}  // namespace

void await_batch(FilterContext& context, const Name& topic, const Field& partition) {
  constexpr std::size_t kMaxAwaited = 10'000;
  auto& awaited = context.client->lasting_notes->get<AwaitedBatches>();
  const auto place = place_of_batch(topic, partition);
  if (!place) return;
  if (awaited.size() == kMaxAwaited) awaited.erase(awaited.begin());
  awaited[place->stream] = {place->sequence};
}

bool awaits_batch(Notes& lasting_notes) {
  const auto* awaited = lasting_notes.find<AwaitedBatches>();
  return awaited != nullptr && !awaited->empty();
}

FilterPtr make_order_filter() {
  return std::make_unique<OrderFilter>();
}

}  // namespace barnabas::proxy
