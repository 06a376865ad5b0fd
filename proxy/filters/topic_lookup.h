// What the filters know about the topics of the upstream, and how they find out more.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "client/sender.h"
#include "common/mutex.h"
#include "common/uuid.h"
#include "proxy/filters/filter.h"

namespace barnabas::proxy {

// Returns the proxy's own client of the upstream. Without one, all lookups fail.
using OwnClient = std::function<client::Sender*()>;

// Any thread. Each lookup is one Metadata request, and returns as Filter::waits() does.
class TopicLookup : public std::enable_shared_from_this<TopicLookup> {
 public:
  explicit TopicLookup(OwnClient own_client) : own_client_(std::move(own_client)) {}

  client::Sender* own_client() const { return own_client_ ? own_client_() : nullptr; }
  void learn(const Uuid& id, std::string name);
  // Empty for an unknown id.
  std::string upstream_name(const Uuid& id) const;
  // The name of a topic for the context's client; nullopt if its id is unknown or not the tenant's.
  std::optional<std::string> name_of(const FilterContext& context, const Name& topic) const;

  // Those in `message` that have no name and are not known yet.
  bool find_ids(FilterContext& context, Message& message, const Resume& resume);
  // These two set FilterContext::found, sorted by name. `names` are the client's.
  bool find_names(FilterContext& context, const std::vector<std::string>& names, const Resume& resume);
  bool find_all(FilterContext& context, const Resume& resume);
  // After find_names(); nullopt if the upstream has not said.
  static std::optional<bool> exists(const FilterContext& context, std::string_view name);

 private:
  // Beyond this, all are forgotten and looked up again.
  static constexpr std::size_t kMaxTopics = 1'000'000;

  bool find(FilterContext& context, const std::vector<Uuid>& ids, const std::vector<std::string>& names,
            const Resume& resume);

  const OwnClient own_client_;
  mutable Mutex mutex_;
  std::unordered_map<Uuid, std::string> names_ GUARDED_BY(mutex_);  // as in the upstream
};

}  // namespace barnabas::proxy
