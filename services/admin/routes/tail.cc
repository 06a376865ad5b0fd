// The live tail of a topic, as server-sent events.
#include <algorithm>
#include <chrono>

#include "common/strings/text.h"
#include "services/admin/routes/record_question.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

// The pause between polls doubles while no record arrives.
constexpr std::chrono::milliseconds kMinPoll(25), kMaxPoll(250);
// Proxies close silent connections, and only a write shows that a client has vanished.
constexpr std::chrono::seconds kMaxSilence(10);
constexpr std::int32_t kRecordsPerEvent = 1000;

// Errors that end when a partition has a working leader again.
bool is_temporary(const ClusterError& error) {
  return error.kind == ClusterError::Kind::kRetriable || error.kind == ClusterError::Kind::kInternal;
}

// Polls pages of records, because a Fetch that waits would delay the other requests on its connection. Each
// poll finds the leaders and checks the user's login and rights again. Used by one thread at a time: the
// server's, or that of a poll. The response keeps it alive.
class LiveTail : public std::enable_shared_from_this<LiveTail> {
 public:
  LiveTail(const Call& call, RecordQuestion question) : call_(call), question_(std::move(question)) {}

  Json start(Job& job) {
    Page page = read_decoded(job, question_.query);
    // A browser does not reconnect after an error status, so a tail that resumes waits instead.
    if (!page && (call_.request.last_event_id.empty() || !is_temporary(page.error())))
      return job.fail(page.error());
    return job.answer({.body = "retry: 1000\n" + part_of(std::move(page)).bytes,
                       .content_type = "text/event-stream",
                       .headers = {{"X-Accel-Buffering", "no"}},  // for nginx
                       .more = [self = shared_from_this()](PartSink sink) { self->poll(std::move(sink)); },
                       .is_endless = true});
  }

 private:
  using Page = Result<RecordPage, ClusterError>;
  enum class State : std::uint8_t { kNew, kLive, kWaiting };

  void poll(PartSink sink) {
    call_.service.run(
        kRouteTimeout, [self = shared_from_this(), sink = std::move(sink)](Requester& requester) mutable {
          // After "waiting", a browser connects again, and resumes if it may.
          if (const auto refusal = self->call_.lapse())
            return sink({self->event(refusal->status == 503 ? "waiting" : "failure", refusal->body),
                         BodyPart::Then::kEnd});
          Job job(self->call_, requester);
          const RecordQuery& query = self->question_.query;
          job.require(Operation::kRead, ResourceType::kTopic, query.topic);
          sink(self->part_of(job.failed() ? unexpected(job.error()) : read_decoded(job, query)));
        });
  }

  BodyPart part_of(Page page) {
    if (page)
      std::erase_if(page->records, [this](const Record& one) { return !question_.search.has_in_span(one); });
    if (page && question_.search.matches) {
      std::erase_if(page->records, std::not_fn(std::cref(question_.search.matches)));
      const auto filter_error = take_filter_error(question_, *page);
      if (filter_error) filter_error_ = *filter_error;
      if (!filter_error) page = unexpected(filter_error.error());
    }
    if (!page && !is_temporary(page.error()))
      return {event("failure", response_of(page.error()).body), BodyPart::Then::kEnd};
    BodyPart part;
    if (page) {
      part = advance(std::move(*page));
    } else {
      if (state_ != State::kWaiting) part.bytes = event("waiting", response_of(page.error()).body);
      state_ = State::kWaiting;
      part.pause = kMaxPoll;
    }
    const auto now = std::chrono::steady_clock::now();
    // An id without data is no event, but moves the position from which the client resumes.
    if (part.bytes.empty() && now - sent_at_ >= kMaxSilence) part.bytes = concat("id: ", id_, "\n\n");
    if (!part.bytes.empty()) sent_at_ = now;
    return part;
  }

  BodyPart advance(RecordPage page) {
    const auto* before = std::get_if<FromOffsets>(&question_.query.start);
    FromOffsets next{.leaders = std::move(page.leaders)};
    std::int64_t lag = 0, deleted = 0;
    id_.clear();
    for (const PartitionOffsets& partition : page.partitions) {
      const std::size_t index = next.offsets.size();
      if (before != nullptr && index < before->offsets.size())
        deleted += std::max<std::int64_t>(partition.earliest_offset - before->offsets[index], 0);
      lag += partition.latest_offset - partition.next_offset;
      next.offsets.push_back(partition.next_offset);
      id_ += concat(index == 0 ? "" : ",", partition.next_offset);
    }
    const bool has_moved = before == nullptr || before->offsets != next.offsets;
    question_.query.start = std::move(next);
    pause_ = has_moved ? kMinPoll : std::min(pause_ * 2, kMaxPoll);
    BodyPart part{.pause = lag > 0 ? std::chrono::milliseconds(0) : pause_};
    const bool has_caught_up = shown_lag_ > 0 && lag == 0;
    if (std::exchange(state_, State::kLive) == State::kLive && page.records.empty() && deleted == 0 &&
        !has_caught_up && !filter_error_)
      return part;
    shown_lag_ = lag;
    Json data{{"lag", lag}, {"deleted_offsets", deleted}, {"data", records_json(question_, page.records)}};
    if (filter_error_) data["decoding_error"] = *filter_error_;
    part.bytes = event("records", to_text(data));
    return part;
  }

  std::string event(std::string_view name, std::string_view json) const {
    return concat("id: ", id_, "\nevent: ", name, "\ndata: ", json, "\n\n");
  }

  const Call call_;
  RecordQuestion question_;
  std::string id_ = call_.request.last_event_id;  // the next offset of each partition
  State state_ = State::kNew;
  std::int64_t shown_lag_ = 0;               // in the last event
  std::optional<std::string> filter_error_;  // of the last page
  std::chrono::milliseconds pause_ = kMinPoll;
  std::chrono::steady_clock::time_point sent_at_;
};

Json follow_records(Job& job) {
  const Request& request = job.request;
  RecordQuestion question = read_record_question(request);
  if (!question.error.empty()) return job.bad_request(question.error);
  question.query.limit = kRecordsPerEvent;
  if (!request.last_event_id.empty()) {
    auto from = parse_offsets(request.last_event_id);
    if (!from) return job.bad_request("Last-Event-ID must be the id of an event of this tail.");
    question.query.start = std::move(*from);
  } else if (std::holds_alternative<FromOffsets>(question.query.start) && !request.query_value("offsets")) {
    question.query.start = FromTail{0};
  }
  return std::make_shared<LiveTail>(job, std::move(question))->start(job);
}

}  // namespace

Rows tail_rows() {
  return {
      Row("GET", "/barnabas/v1/topics/{topic_name}/records/live", "followRecords",
          "New records as server-sent events: 'records', and 'waiting' and 'failure' with an Error. The "
          "header Last-Event-ID resumes after an event.",
          kReadTopic, follow_records, "RecordEventData", "",
          {{"partition", "integer", "The partition; all by default."},
           {"offsets", "string", "Start at these offsets of partitions 0, 1, ..., separated by commas."},
           {"time", "string",
            "Only records that are not older. Without 'tail', it starts at the first of them."},
           kEndTime,
           kFirstOffset,
           {"tail", "integer", "Start this many records before the end; 0 by default."},
           kFilterText,
           kFilterParts,
           kFilterIgnoresCase,
           kFilterCondition,
           kAllowIncomplete,
           kWithAborted,
           kDecodeForFilters,
           kKeyFormat,
           kValueFormat,
           kFieldList},
          {.content_type = "text/event-stream", .timeout = kRecordsTimeout}),
  };
}

}  // namespace barnabas::services
