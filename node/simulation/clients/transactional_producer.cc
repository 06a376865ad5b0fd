// Commits, aborts and abandons transactions over several partitions and a group's offset.
#include "node/simulation/clients/transactor.h"

namespace barnabas::node::simulation {
namespace {

class TransactionalProducer final : public Transactor {
 public:
  TransactionalProducer(Scene scene, int protocol)
      : Transactor(scene, concat("protocol-", protocol), protocol) {}

  void step() override {
    Transaction& transaction = begin();
    for (int left = dice_.between(1, most_writes_); left > 0; --left) {
      write(client_.any_partition(dice_.pick({kPlain, kKeyed})), transaction);
      scheduler().sleep(dice_.up_to(dice_.one_in(20) ? 3s : 100ms));
    }
    if (dice_.one_in(3))
      add_offset(transaction.group = concat("transaction-", ++history_.last_number), kPlain, 1);
    if (dice_.one_in(10)) throw Setback{name_ + " abandons its transaction"};
    end(transaction, !dice_.one_in(3));
  }

  // Leaves some transactions to their time-out.
  void finish() override {
    if (dice_.one_in(2)) initialize();
  }

 private:
  const int most_writes_ = dice_.pick({4, 20});
};

}  // namespace

std::unique_ptr<Workload> transactional_producer(Scene scene, int protocol) {
  return std::make_unique<TransactionalProducer>(scene, protocol);
}

}  // namespace barnabas::node::simulation
