// Reads kQueue, writes to kOutput and commits its position in transactions, as Kafka Streams does. The
// transactions whose output is visible must have taken each record of the input once.
#include "node/simulation/clients/requests.h"
#include "node/simulation/clients/transactor.h"

namespace barnabas::node::simulation {
namespace {

class Pipeline final : public Transactor {
 public:
  Pipeline(Scene scene, int protocol) : Transactor(scene, "pipeline", protocol) {}

  void step() override {
    const std::optional<std::int64_t> known = std::exchange(position_, std::nullopt);
    Transaction& transaction = begin();
    const std::int64_t from = known && !dice_.one_in(3) ? *known : position();
    const Partition input = client_.any_partition(kQueue);
    const int leader = client_.leader(input);
    const std::int64_t to =
        history_.ledger(input).read(fetch(client_, leader, input, from, 500), from, leader);
    pieces_.push_back({&transaction, from, to});
    for (int left = dice_.between(1, 2); left > 0; --left) write(client_.any_partition(kOutput), transaction);
    add_offset(kGroup, kQueue, to);
    if (dice_.one_in(15)) throw Setback{"the pipeline crashes"};
    const bool commits = !dice_.one_in(5);
    end(transaction, commits);
    if (commits) position_ = to;
  }

  void finish() override {
    initialize();
    const std::int64_t committed = position();
    for (const auto& entry : PartitionStates(client_.states()))
      if (entry.first.topic == kOutput) read_output(entry.first);
    std::int64_t next = 0;
    for (const Piece& piece : pieces_) {
      if (piece.transaction->outcome != Transaction::Outcome::kCommitted) continue;
      if (piece.from != next)
        violate("input_is_taken_once",
                concat("the output has the input up to ", next, ", and then from ", piece.from));
      next = piece.to;
    }
    if (committed != next)
      violate("input_is_taken_once",
              concat("the output has the input up to ", next, ", but the commit is ", committed));
    if (next > 0) reach("counted_pipelines");
  }

 private:
  static constexpr const char* kGroup = "pipeline-group";
  struct Piece {
    const Transaction* transaction;
    std::int64_t from, to;
  };

  std::int64_t position() {
    std::int64_t offset = 0;
    persist([&] { offset = committed_offset(client_, kGroup, {}, kQueue); });
    return std::max<std::int64_t>(offset, 0);
  }

  // This shows which of the unanswered commits took effect.
  void read_output(const Partition& partition) {
    Ledger& ledger = history_.ledger(partition);
    for (std::int64_t offset = 0; offset < ledger.end();) {
      const int leader = client_.leader(partition);
      const std::int64_t next =
          ledger.read(fetch(client_, leader, partition, offset, 50'000), offset, leader);
      if (std::exchange(offset, next) == next)
        throw Setback{concat(partition, " is stable only up to ", next)};
    }
  }

  std::optional<std::int64_t> position_;  // after a commit
  std::vector<Piece> pieces_;
};

}  // namespace

std::unique_ptr<Workload> pipeline(Scene scene, int protocol) {
  return std::make_unique<Pipeline>(scene, protocol);
}

}  // namespace barnabas::node::simulation
