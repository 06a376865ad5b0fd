#include "proxy/http/subject_rights.h"

#include "client/admin/topic_rights.h"
#include "common/mutex.h"

namespace barnabas::proxy {
namespace {

using security::Operation;

// What the filters and the brokers together allow a user. Any thread that may block.
class UserTopics {
 public:
  explicit UserTopics(std::shared_ptr<client::Sender> sender) : sender_(std::move(sender)) {}

  bool allow(Operation operation, std::string_view topic) {
    const MutexLock lock(mutex_);
    if (std::chrono::steady_clock::now() >= fresh_until_) {
      rights_ = ask(std::nullopt);
      fresh_until_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    } else if (operation == Operation::kWrite && !rights_.contains(topic)) {  // it may be new
      rights_.merge(ask(std::vector{std::string(topic)}));
    }
    const auto found = rights_.find(topic);
    return found != rights_.end() && (found->second & 1 << static_cast<int>(operation)) != 0;
  }

 private:
  client::TopicRights ask(const std::optional<std::vector<std::string>>& names) const {
    services::Requester requester(*sender_, services::kRouteTimeout);
    requester.tell_stalls(services::Workers::note_stall);
    return requester.call(client::find_topic_rights(names)).value_or(client::TopicRights());
  }

  const std::shared_ptr<client::Sender> sender_;
  Mutex mutex_;
  client::TopicRights rights_ GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point fresh_until_ GUARDED_BY(mutex_);
};

}  // namespace

decltype(services::ServiceParts::allows_subjects) subject_rights(const FilterSettings& filters, Requester who,
                                                                 std::shared_ptr<client::Sender> sender) {
  const auto by_rules = [&filters, who](Operation operation, std::string_view topic) {
    const auto api =
        operation == Operation::kWrite ? protocol::ApiKey::kProduce : protocol::ApiKey::kMetadata;
    return is_allowed(filters.access, who, {api, operation, dispatch::Resource::kTopic, topic});
  };
  if (who.principal == kHttpPrincipal) {
    if (filters.access.empty()) return {};
    return by_rules;
  }
  // Subjects have no prefix, so those of a tenant's topics may belong to other tenants.
  if (prefix_of(filters.tenants, filters.prefix, who.principal) != "")
    return [](Operation, std::string_view) { return false; };
  // The rights in Metadata lack the rules for other APIs.
  return [by_rules, topics = std::make_shared<UserTopics>(std::move(sender))](Operation operation,
                                                                              std::string_view topic) {
    return by_rules(operation, topic) && topics->allow(operation, topic);
  };
}

}  // namespace barnabas::proxy
