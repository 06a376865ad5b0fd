#include "services/registry/skipped_ids.h"

#include <algorithm>

#include "client/admin/topics.h"
#include "common/clock.h"
#include "records/batch_builder.h"
#include "services/registry/state.h"
#include "services/registry/topic.h"

namespace barnabas::registry {

Result<void, client::Error> skip_lost_ids(client::Sender& sender, const std::string& name, ByteView batches) {
  constexpr std::int32_t kSkippedIds = 1000;
  State state;
  const Record first = State::id_mark(serde::context_of(""), 1);
  state.apply(first.key, first.value, 0, 0);  // The default context may have no schema yet.
  const auto see = [&state](const client::ReceivedRecord& one) {
    if (one.record->key && one.record->value)
      state.apply(as_text(*one.record->key), as_text(*one.record->value), one.offset, one.timestamp);
    return true;
  };
  client::Position position;
  if (const auto read = client::read_fetched({name, 0}, batches, {}, position, see); !read)
    return unexpected(read.error());
  records::BatchBuilder marks;
  for (const auto& [context, known] : state.contexts()) {
    const Record mark =
        State::id_mark(context, std::min(known.highest_id, INT32_MAX - kSkippedIds) + kSkippedIds);
    marks.add(SystemClock().wall_ms(), as_bytes(mark.key), as_bytes(mark.value.value_or("")));
  }
  Options options;
  options.topic = name;
  const Topic topic(sender, options);
  const SharedBytes batch = SharedBytes::own(marks.build());
  for (client::Requester time(sender, std::chrono::seconds(30));;) {
    // Topic::find() would wait for these marks.
    const auto found = time.call(client::find_topics(std::vector{name}));
    if (!found) return unexpected(found.error());
    Result<void, client::Error> done = client::refusal(protocol::ErrorCode::kLeaderNotAvailable);
    if (const auto& partitions = found->at(0).partitions; !partitions.empty() && partitions[0].leader >= 0)
      done = topic.append({client::Leader{partitions[0].leader}}, batch);
    if (done || !time.pause()) return done;
  }
}

}  // namespace barnabas::registry
