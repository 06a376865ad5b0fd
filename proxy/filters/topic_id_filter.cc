// Makes sure that the later filters know the name for each topic id, and refuses the ids of other tenants.
#include "common/strings/text.h"
#include "dispatch/facts.h"
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;

class TopicIdFilter final : public Filter {
 public:
  explicit TopicIdFilter(TopicLookup& topics) : topics_(topics) {}

  // Members have the ids in their heartbeats from their coordinator.
  bool begin(FilterContext& context) override {
    return dispatch::facts_of(context.api).topic && !is_heartbeat_with_topics(context.api);
  }

  bool waits(FilterContext& context, Message& message, const Resume& resume) override {
    // The response to Metadata has the names.
    return context.api != ApiKey::kMetadata && topics_.find_ids(context, message, resume);
  }

  void on_request(FilterContext& context, Message& request) override {
    visit_names(request, [&](const Name& name) {
      if (name.id == nullptr || name.is_forgotten()) return Fate::kStays;
      if (context.api == ApiKey::kMetadata) {
        context.asks_by_id = true;
        return Fate::kStays;
      }
      if (name.text != nullptr)
        return context.refuse(name,
                              {protocol::ErrorCode::kInvalidRequest, "A topic has both a name and an id."});
      return topics_.name_of(context, name) ? Fate::kStays
                                            : context.refuse(name, {protocol::ErrorCode::kUnknownTopicId});
    });
  }

  // Those that have names with their ids, and those with ids that the client has not asked for.
  bool wants_response(FilterContext& context) override {
    return context.api == ApiKey::kMetadata || context.api == ApiKey::kDescribeTopicPartitions ||
           context.api == ApiKey::kOffsetFetch || context.api == ApiKey::kConsumerGroupHeartbeat;
  }

  void on_response(FilterContext& context, Message& response) override {
    visit_names(response, [&](const Name& name) {
      if (name.id == nullptr) return Fate::kStays;
      if (name.text != nullptr && name.item["error_code"].number() == 0)
        topics_.learn(*name.id, concat(context.prefix(), *name.text));
      return context.api != ApiKey::kOffsetFetch || topics_.name_of(context, name) ? Fate::kStays
                                                                                   : Fate::kLeaves;
    });
  }

 private:
  TopicLookup& topics_;
};

}  // namespace

FilterPtr make_topic_id_filter(TopicLookup& topics) {
  return std::make_unique<TopicIdFilter>(topics);
}

bool is_heartbeat_with_topics(ApiKey api) {
  return api == ApiKey::kConsumerGroupHeartbeat || api == ApiKey::kShareGroupHeartbeat ||
         api == ApiKey::kStreamsGroupHeartbeat;
}

}  // namespace barnabas::proxy
