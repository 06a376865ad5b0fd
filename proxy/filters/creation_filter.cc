// Applies access rules and policies to the topics that a broker creates because a request names them.
#include "proxy/filters/filters.h"
#include "proxy/filters/topic_policy.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;
using protocol::ErrorCode;

class CreationFilter final : public Filter {
 public:
  CreationFilter(const AccessRules& rules, const Policies& policies, TopicLookup& topics)
      : rules_(rules), policy_(policies), topics_(topics) {}

  bool begin(FilterContext& context) override {
    return context.api == ApiKey::kMetadata || context.api == ApiKey::kStreamsGroupHeartbeat;
  }

  // Clients may use such topics if they exist.
  bool waits(FilterContext& context, Message& request, const Resume& resume) override {
    std::vector<std::string> forbidden;
    visit_names(request, [&](const Name& name) {
      if (objection(context, request, name)) forbidden.push_back(*name.text);
      return Fate::kStays;
    });
    return topics_.find_names(context, forbidden, resume);
  }

  void on_request(FilterContext& context, Message& request) override {
    constexpr std::int16_t kFirstWithChoice = 4;
    bool has_allowed = false, has_forbidden = false, is_unsure = false;
    visit_names(request, [&](const Name& name) {
      auto refusal = objection(context, request, name);
      const bool is_forbidden = refusal && !refusal->reports_only;
      (is_forbidden ? has_forbidden : has_allowed) = true;
      const auto exists = refusal ? TopicLookup::exists(context, *name.text) : true;
      if (exists.value_or(!is_forbidden)) return Fate::kStays;
      if (context.api == ApiKey::kStreamsGroupHeartbeat) {
        context.refuse_all(exists ? *refusal : Refusal{ErrorCode::kCoordinatorNotAvailable});
        return Fate::kStays;
      }
      if (!exists) {
        is_unsure = true;
        return request.version >= kFirstWithChoice ? Fate::kStays
                                                   : context.refuse(name, {ErrorCode::kLeaderNotAvailable});
      }
      // A broker, too, does not tell why it has not created the topic.
      if (refusal->code == ErrorCode::kPolicyViolation) refusal->code = ErrorCode::kUnknownTopicOrPartition;
      return context.refuse(name, *refusal);
    });
    // Also for topics that exist: they may be deleted before the request arrives.
    if (context.api == ApiKey::kMetadata && request.version >= kFirstWithChoice &&
        (is_unsure || (has_forbidden && !has_allowed))) {
      request["allow_auto_topic_creation"].set(0);
      request.is_changed = true;
    }
  }

 private:
  std::optional<Refusal> objection(const FilterContext& context, Message& request, const Name& name) const {
    const bool creates = context.api == ApiKey::kMetadata ? request["allow_auto_topic_creation"].number() != 0
                                                          : static_cast<bool>(name.item["topic_configs"]);
    if (!creates || name.text == nullptr || name.text->empty()) return std::nullopt;
    const auto count = [&name](std::string_view field) {
      return name.item[field].number() > 0 ? name.item[field].number() : -1;
    };
    auto refusal =
        access_refusal(rules_, context, dispatch::Operation::kCreate, dispatch::Resource::kTopic, *name.text);
    keep_stronger(refusal, policy_.check({.name = *name.text,
                                          .partitions = count("partitions"),
                                          .replicas = count("replication_factor"),
                                          .configs = name.item["topic_configs"]}));
    return refusal;
  }

  const AccessRules& rules_;
  const TopicPolicy policy_;
  TopicLookup& topics_;
};

}  // namespace

FilterPtr make_creation_filter(const AccessRules& rules, const Policies& policies, TopicLookup& topics) {
  return std::make_unique<CreationFilter>(rules, policies, topics);
}

}  // namespace barnabas::proxy
