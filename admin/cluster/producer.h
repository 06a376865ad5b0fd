// Produces single records.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "admin/backend.h"
#include "admin/cluster/new_records.h"
#include "admin/cluster/requester.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "protocol/messages/produce_response.h"

namespace barnabas::admin::cluster {

// Queues a task on threads that may block.
using RunBlocking = std::function<void(Task)>;

// A record on its way.
struct Sent {
  ProducedRecord made;
  Pending<protocol::ProduceResponse> response;
};

// Sends a batch of this record with acks=all.
Sent send_record(Requester& requester, std::int32_t leader, std::int32_t partition, const NewRecord& record,
                 const records::BatchOptions& options = {});
// Waits for the response.
Outcome<ProducedRecord> outcome_of(Sent sent);

// Sends records in the order of the calls, without waiting for the response to one before sending the next.
// Any thread. Lives until its last answer.
class Producer : public std::enable_shared_from_this<Producer> {
 public:
  Producer(std::shared_ptr<client::Sender> sender, RunBlocking run_blocking,
           std::chrono::milliseconds timeout)
      : sender_(std::move(sender)), run_blocking_(std::move(run_blocking)), timeout_(timeout) {}

  void produce(NewRecord record, Answer<ProducedRecord> answer);

 private:
  struct Waiting {
    NewRecord record;
    Answer<ProducedRecord> answer;
  };

  void run();
  void send(std::vector<Waiting> records);

  const std::shared_ptr<client::Sender> sender_;
  const RunBlocking run_blocking_;
  const std::chrono::milliseconds timeout_;
  PartitionChooser chooser_;
  Mutex mutex_;
  std::vector<Waiting> waiting_ GUARDED_BY(mutex_);
  bool running_ GUARDED_BY(mutex_) = false;  // a task sends the records
};

}  // namespace barnabas::admin::cluster
