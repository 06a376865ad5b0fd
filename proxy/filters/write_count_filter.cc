// Counts the writes that have passed encryption, by the rule of their topic.
#include "common/strings/text.h"
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

class WriteCountFilter final : public Filter {
 public:
  WriteCountFilter(const FilterSettings& settings, TopicLookup& topics, WritesByRule& writes)
      : settings_(settings.encryption), prefixes_(settings.prefixes()), topics_(topics), writes_(writes) {}

  bool begin(FilterContext& context) override { return context.api == protocol::ApiKey::kProduce; }

  void on_request(FilterContext& context, Message& request) override {
    visit_names(request, [&](const Name& name) {
      if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
      const std::string topic = concat(context.prefix(), topics_.name_of(context, name).value_or(""));
      const EncryptRule* rule = settings_.rule_for(topic, prefixes_);
      ++(rule == nullptr ? writes_.back() : writes_[static_cast<std::size_t>(rule - settings_.rules.data())]);
      return Fate::kStays;
    });
  }

 private:
  const EncryptionSettings& settings_;
  const std::vector<std::string> prefixes_;
  TopicLookup& topics_;
  WritesByRule& writes_;
};

}  // namespace

FilterPtr make_write_count_filter(const FilterSettings& settings, TopicLookup& topics, WritesByRule& writes) {
  return std::make_unique<WriteCountFilter>(settings, topics, writes);
}

}  // namespace barnabas::proxy
