#include "common/monitoring/client_events.h"

#include <algorithm>
#include <utility>

namespace barnabas {

ClientEvent::About ClientEvent::about() const {
  switch (kind) {
    case Kind::kJoined:
    case Kind::kLeft:
    case Kind::kChanged:
    case Kind::kDeniedGroup:
    case Kind::kRefusedMember:
      return About::kGroup;
    case Kind::kCreatedTopic:
    case Kind::kUnknownTopic:
    case Kind::kRefusedRecords:
    case Kind::kDeletedOffset:
    case Kind::kDeniedTopic:
      return About::kTopic;
    case Kind::kDeniedTransaction:
    case Kind::kFencedProducer:
    case Kind::kExpiredTransaction:
      return About::kTransaction;
    case Kind::kMissedAddress:
    case Kind::kUnexpectedTls:
    case Kind::kUnexpectedHttp:
    case Kind::kMissingTls:
    case Kind::kFailedHandshake:
    case Kind::kUnexpectedLogin:
    case Kind::kMissingLogin:
    case Kind::kFailedLogin:
    case Kind::kLargeRequest:
      return About::kListener;
  }
  return About::kUnknown;  // from a newer node
}

void ClientEvents::add(ClientEvent event) {
  if (event.subject.size() > kMaxTextBytes) return;
  for (std::string* text : {&event.client_id, &event.detail, &event.topic}) {
    if (text->size() <= kMaxTextBytes) continue;
    text->resize(kMaxTextBytes);
    text->shrink_to_fit();
  }
  if (event.host.starts_with('/')) event.host.erase(0, 1);  // as groups store it
  event.first_ms = event.time_ms;
  const MutexLock lock(mutex_);
  std::vector<ClientEvent>& kept = events_[event.is_of_group() ? ClientEvent::Kind::kJoined : event.kind];
  const auto is_same = [&event](const ClientEvent& other) {
    return other.code == event.code && other.subject == event.subject && other.host == event.host &&
           other.client_id == event.client_id;
  };
  const auto same = event.is_of_group() ? kept.end() : std::ranges::find_if(kept, is_same);
  if (same != kept.end()) {
    if (event.time_ms - same->time_ms <= kRecentMs) {
      event.count += same->count;
      event.first_ms = same->first_ms;
    }
    kept.erase(same);
  }
  if (kept.size() == most_) kept.erase(kept.begin());
  kept.push_back(std::move(event));
}

void ClientEvents::copy_to(std::vector<ClientEvent>& all) const {
  const MutexLock lock(mutex_);
  for (const auto& [kind, kept] : events_) all.insert(all.end(), kept.begin(), kept.end());
}

}  // namespace barnabas
