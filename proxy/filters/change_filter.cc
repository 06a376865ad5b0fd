// Writes administrative changes to the audit log. It does so before the broker gets them, because a client
// may leave without its response.
#include "client/admin/nodes.h"
#include "common/strings/text.h"
#include "dispatch/facts.h"
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

using dispatch::Operation;
using protocol::ApiKey;

bool is_administrative(const FilterContext& context) {
  const dispatch::ApiFacts& facts = dispatch::facts_of(context.api);
  if (facts.has_any(dispatch::kReads) || context.api == ApiKey::kMetadata || context.api == ApiKey::kProduce)
    return false;
  // With these requests, HTTP resets offsets and aborts transactions.
  if (!context.client->live) return true;
  const auto changes = [](dispatch::ApiFacts::Right right) {
    return right && *right != Operation::kRead && *right != Operation::kWrite &&
           *right != Operation::kDescribe;
  };
  return changes(facts.cluster) || changes(facts.topic) || changes(facts.group) ||
         facts.has_any(dispatch::kCredentials) || context.api == ApiKey::kAlterShareGroupOffsets;
}

// Adds the names of settings, users and features, and the parts of ACLs. Values may be secrets.
void add_subjects(const Field& field, std::string& text) {
  const std::string_view name = field.name();
  const bool is_subject = name == "name" || name == "key" || name == "feature" || name == "entity_name" ||
                          name.starts_with("principal") || name == "resource_name_filter";
  if (is_subject && field.entity() == protocol::Entity::kNone && !field.view().empty())
    text += concat(text.empty() ? "" : " ", field.view());
  if (name == "creations" && field["resource_name"])
    text += concat(text.empty() ? "" : " ", field["resource_name"].view());
  if (text.size() < Audit::kMaxTextBytes)
    field.for_each([&](const Field& inner) { add_subjects(inner, text); });
}

// Such as "REMOVE node_id=3", for a request whose moves the controller plans. Otherwise empty.
std::string node_change_in(const Field& request) {
  if (request["change"].number() == 0) return {};
  std::string text(client::node_change_name(request["change"].number()));
  if (request["is_dry_run"].number() != 0) text += " dry_run";
  for (const char* key : {"node_id", "throttle"})
    if (request[key].number() >= 0) text += concat(" ", key, "=", request[key].number());
  if (!request["topic"].view().empty())
    text += concat(" replicas=", request["replication_factor"].number(), " topic=", request["topic"].view());
  return text;
}

struct IsChange {};

class ChangeFilter final : public Filter {
 public:
  ChangeFilter(const AccessRules& rules, TopicLookup& topics) : rules_(rules), topics_(topics) {}

  bool begin(FilterContext& context) override { return is_administrative(context); }

  bool waits(FilterContext& context, Message& message, const Resume& resume) override {
    return message.is_request && topics_.find_ids(context, message, resume);
  }

  void on_request(FilterContext& context, Message& request) override {
    if (request["validate_only"].number() != 0) return;
    bool has_names = false;
    visit_names(request, [&](const Name& name) {
      const auto own = topics_.name_of(context, name);
      write(context, resource_of(name.entity), own ? *own : name.id->to_string(), name.item);
      has_names = true;
      return Fate::kStays;
    });
    if ((!has_names && !context.has_refused_items()) || request["change"].number() != 0)
      write(context, dispatch::Resource::kCluster, "", request.root());
  }

  bool wants_response(FilterContext& context) override { return context.notes.find<IsChange>() != nullptr; }

  void on_response(FilterContext& context, Message& response) override {
    bool is_of_items = false;
    visit_names(response, [&](const Name& name) {
      const std::string own = topics_.name_of(context, name).value_or("");
      is_of_items |= write_failure(context, name.item, resource_word(resource_of(name.entity)), own);
      return Fate::kStays;
    });
    if (!is_of_items) write_failure(context, response.root(), "", "");
  }

 private:
  void write(FilterContext& context, dispatch::Resource resource, std::string_view name,
             const Field& item) const {
    context.notes.get<IsChange>();
    // Some requests name topics, but need a permission for the cluster.
    const dispatch::Resource decided =
        dispatch::required_operation(context.api, resource) ? resource : dispatch::Resource::kCluster;
    const auto operation = dispatch::required_operation(context.api, decided);
    const AccessRule* rule =
        operation ? deciding_rule(rules_, context.who, {context.api, *operation, decided, name}) : nullptr;
    std::string subjects = node_change_in(item);
    add_subjects(item, subjects);
    context.audit({.event = "change",
                   .result = "passed",
                   .rule = rule != nullptr ? rule->text : std::string_view(),
                   .operation = operation ? dispatch::operation_name(*operation) : "",
                   .resource = resource_word(resource),
                   .name = name,
                   .detail = subjects});
  }

  // False if there is no error within `item`.
  static bool write_failure(const FilterContext& context, const Field& item, std::string_view resource,
                            std::string_view name) {
    std::int16_t code = 0;
    for_each_error(item, [&code](const Field& error) {
      if (code == 0) code = static_cast<std::int16_t>(error.number());
    });
    if (code == 0) return false;
    context.audit({.event = "change",
                   .result = "failed",
                   .resource = resource,
                   .name = name,
                   .detail = protocol::error_name(protocol::error_from_wire(code))});
    return true;
  }

  const AccessRules& rules_;
  TopicLookup& topics_;
};

}  // namespace

FilterPtr make_change_filter(const AccessRules& rules, TopicLookup& topics) {
  return std::make_unique<ChangeFilter>(rules, topics);
}

}  // namespace barnabas::proxy
