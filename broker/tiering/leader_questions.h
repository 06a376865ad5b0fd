// Requests about one partition to its leader, for threads that may block.
#pragma once

#include <chrono>

#include "client/admin/requester.h"
#include "client/consumer/requests.h"
#include "storage/remote/remote_segment.h"

namespace barnabas::broker {

inline constexpr std::chrono::seconds kQuestionTime(10);

// `ask` gets a client::Admin and a callback for answers, of which there is one.
template <class T, class Ask>
Result<T, client::Error> only_answer(client::Sender& sender, Ask ask) {
  const client::Requester requester(sender, kQuestionTime);
  auto answers =
      requester.begin<client::Answers<T>>([&](auto done) { ask(requester.admin(), std::move(done)); }).get();
  if (!answers) return unexpected(std::move(answers.error()));
  return std::move(answers->front());
}

// `timestamp` is as in ListOffsets.
inline Result<client::Position, client::Error> position_at(client::Sender& sender,
                                                           client::AskedPartition asked,
                                                           std::int64_t timestamp) {
  asked.position = {timestamp};
  return only_answer<client::Position>(sender, [&](const client::Admin& admin, auto done) {
    client::find_positions(admin, {asked}, false, std::move(done));
  });
}

// Whether the leader's log has the records of the segment, by their last epoch.
inline Result<bool, client::Error> leader_has(client::Sender& sender, client::AskedPartition asked,
                                              const storage::RemoteSegment& segment) {
  asked.position = {segment.end, segment.epochs.back().epoch};
  const auto common = only_answer<client::Position>(sender, [&](const client::Admin& admin, auto done) {
    client::validate_positions(admin, {asked}, std::move(done));
  });
  if (!common) return unexpected(common.error());
  return common->offset == segment.end;
}

}  // namespace barnabas::broker
