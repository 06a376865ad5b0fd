#include "broker/handlers/records/apis.h"

#include "broker/produce/produce_appender.h"
#include "broker/produce/produce_plan.h"
#include "broker/produce/transactional_produce.h"
#include "common/strings/text.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;
using protocol::ProduceRequest;
using protocol::ProduceResponse;

// The maximum number of requests that are processed together. librdkafka sends many requests before it waits
// for a response.
constexpr std::size_t kMaxTogether = 64;

// Requests that are processed together. The parts refer to each other, so they move to the pool as one.
struct ProduceRun {
  ProduceRun(ProduceService& service, ProduceSource&& source, std::vector<ProduceCall>&& calls,
             const TransactionalWrites* transactional)
      : from(std::move(source)),
        appender(service, from, calls.front().request.acks),
        plan(service, from, std::move(calls), transactional) {}

  const ProduceSource from;
  ProduceAppender appender;
  ProducePlan plan;
  Task then;  // handles the next requests of the connection; may be empty
};

// Appends and answers. Slow work moves to the pool, and the connection processes no further request before
// its response. `thread`: see ProduceAppender::append.
void continue_produces(ProduceService& service, std::unique_ptr<ProduceRun> run, const Work* thread) {
  if (const Work* needed = run->appender.append(run->plan.writes(), thread)) {
    // The records that are appended already need not wait.
    wake_fetches_after(run->plan.writes());
    return service.pool->run_blocking(*needed, [&service, run = std::move(run), needed]() mutable {
      continue_produces(service, std::move(run), needed);
    });
  }
  // The producer gets its responses before the fetches are woken.
  for (ProduceAnswer& answer : run->plan.answers()) answer.send(service, run->from);
  wake_fetches_after(run->plan.writes());
  if (run->then) run->then();
}

void run_produces(ProduceService& service, ProduceSource from, std::vector<ProduceCall>&& calls,
                  const TransactionalWrites* transactional, Task then = {}) {
  auto run = std::make_unique<ProduceRun>(service, std::move(from), std::move(calls), transactional);
  run->then = std::move(then);
  continue_produces(service, std::move(run), service.pool == nullptr ? &work::kComputing : nullptr);
}

// A produce request that waits for the transaction coordinator. Owned by the coordinator's callback.
struct Parked {
  explicit Parked(ProduceCall&& call) { calls.push_back(std::move(call)); }

  std::vector<ProduceCall> calls;  // always one element
  TransactionalWrites transactional;
};

Result<TransactionalWrites, ErrorCode> permitted_writes(const ProduceService& service,
                                                        const ProduceSource& from,
                                                        const ProduceRequest& request) {
  if (request.transactional_id &&
      !from.access.allows_transaction(Operation::kWrite, *request.transactional_id))
    return unexpected(ErrorCode::kTransactionalIdAuthorizationFailed);
  // The audit log gets the decisions when the request is run.
  return transactional_writes(request, from.version, service.partitions, [&](const auto& topic) {
    return write_refusal(service, from.access, topic, Audit::kNone);
  });
}

void produce_in_transaction(ProduceService& service, ProduceSource from, ProduceCall&& call) {
  auto writes = permitted_writes(service, from, call.request);
  if (!writes) {
    if (call.request.acks == 0)
      return call.reply.close(
          concat("a produce request with acks=0 failed: ", protocol::error_name(writes.error())));
    return call.reply.send(refuse_produce(call.request, writes.error()));
  }
  auto question = writes->question;
  auto asked = std::move(writes->writes);
  auto parked = std::make_unique<Parked>(std::move(call));
  parked->transactional = std::move(*writes);
  service.verifier.verify(
      std::move(question), std::move(asked),
      [&service, from = std::move(from),
       parked = std::move(parked)](std::vector<TransactionVerifier::Verdict> verdicts) mutable {
        parked->transactional.take(std::move(verdicts));
        run_produces(service, std::move(from), std::move(parked->calls), &parked->transactional);
      });
}

void produce_alone(ProduceService& service, ProduceSource from, ProduceCall&& call) {
  if (has_transactional_batches(call.request))
    return produce_in_transaction(service, std::move(from), std::move(call));
  std::vector<ProduceCall> calls;
  calls.push_back(std::move(call));
  run_produces(service, std::move(from), std::move(calls), nullptr);
}

}  // namespace

void handle_produce(const dispatch::RequestContext& context, ProduceService& service,
                    ProduceRequest&& request, dispatch::Reply<ProduceResponse> reply) {
  ProduceSource from{context.api_version, context.client, Access(context)};
  const std::int16_t acks = request.acks;
  std::optional<ProduceCall> call(ProduceCall{context.frame, std::move(request), std::move(reply)});
  std::vector<ProduceCall> together;
  // A transactional request waits for the coordinator, so no later request may be taken before it.
  while (call && call->request.acks == acks && !has_transactional_batches(call->request)) {
    together.push_back(std::move(*call));
    call = together.size() < kMaxTogether ? dispatch::take_behind<ProduceRequest, ProduceResponse>(context)
                                          : std::nullopt;
  }
  if (together.empty()) return produce_alone(service, std::move(from), std::move(*call));
  Task then;
  if (call)
    then = [&service, from, last = std::move(*call)]() mutable {
      produce_alone(service, std::move(from), std::move(last));
    };
  run_produces(service, std::move(from), std::move(together), nullptr, std::move(then));
}

}  // namespace barnabas::broker
