#include "common/client_events.h"

#include <utility>

namespace barnabas {

void ClientEvents::add(ClientEvent event) {
  if (event.subject.size() > kTextBytesMax) return;
  for (std::string* text : {&event.client_id, &event.detail})
    if (text->size() > kTextBytesMax) *text = text->substr(0, kTextBytesMax);
  if (event.host.starts_with('/')) event.host.erase(0, 1);  // as groups store it
  const MutexLock lock(mutex_);
  if (events_.size() == most_) events_.erase(events_.begin());
  events_.push_back(std::move(event));
}

void ClientEvents::copy_to(std::vector<ClientEvent>& all) const {
  const MutexLock lock(mutex_);
  all.insert(all.end(), events_.begin(), events_.end());
}

}  // namespace barnabas
