// Lets writes pass only to encrypted topics that have room for full batches, and creates topics with that
// room.
#include <bit>
#include <map>
#include <utility>

#include "common/logging.h"
#include "common/strings/text.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "proxy/encryption/size_limits.h"
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;
using protocol::ErrorCode;

const Logger size_filter_logger("proxy.Encryption");

// The state of one request.
struct Sizes {
  bool has_written = false;       // to an encrypted topic
  bool default_suffices = false;  // the brokers' message.max.bytes
  // The batches that exceed SizeLimits::kMinBytes, by topic and partition.
  std::map<std::pair<std::string, std::int64_t>, std::size_t> large;
};

bool sets_batch_limit(const Field& topic) {
  bool is_set = false;
  topic["configs"].for_each(
      [&](const Field& one) { is_set |= one["name"].view() == SizeLimits::kBatchSetting; });
  return is_set;
}

// Call it before a lookup begins. The function ends the wait.
SizeLimits::Done begin_wait(FilterContext& context, const Resume& resume) {
  context.is_waiting = true;
  return [waiting = context.shared_from_this(), resume] {
    waiting->is_waiting = false;
    resume();
  };
}

class SizeFilter final : public Filter {
 public:
  SizeFilter(const FilterSettings& settings, TopicLookup& topics, const Clock& clock)
      : settings_(settings.encryption),
        prefixes_(settings.prefixes()),
        topics_(topics),
        limits_(std::make_shared<SizeLimits>(clock)) {}

  bool begin(FilterContext& context) override {
    return context.api == ApiKey::kProduce || context.api == ApiKey::kCreateTopics;
  }

  bool waits(FilterContext& context, Message& message, const Resume& resume) override {
    client::Sender* const sender = message.is_request ? topics_.own_client() : nullptr;
    if (sender == nullptr) return false;
    if (context.api == ApiKey::kCreateTopics) return finds_default(*sender, context, message, resume);
    SizeLimits::Topics written;
    visit_encrypted(context, message, [&](const Name&, const std::string& topic, const EncryptRule&) {
      written.insert(topic);
      return Fate::kStays;
    });
    if (limits_->waits(*sender, written, begin_wait(context, resume))) return true;
    return context.is_waiting = false;
  }

  void on_request(FilterContext& context, Message& request) override {
    visit_encrypted(context, request,
                    [&](const Name& name, const std::string& topic, const EncryptRule& rule) {
                      request.is_changed = true;
                      if (context.api == ApiKey::kProduce) return admit(context, name, topic, rule);
                      make_room(topic, name.item, context.notes.get<Sizes>().default_suffices);
                      return Fate::kStays;
                    });
  }

  bool wants_response(FilterContext& context) override {
    const Sizes* const sizes = context.api == ApiKey::kProduce ? context.notes.find<Sizes>() : nullptr;
    return sizes != nullptr && sizes->has_written;
  }

  void on_response(FilterContext& context, Message& response) override {
    visit_encrypted(context, response, [&](const Name& name, const std::string& topic, const EncryptRule&) {
      name.item["partition_responses"].for_each([&](const Field& answer) {
        const auto code = static_cast<ErrorCode>(answer["error_code"].number());
        if (code != ErrorCode::kMessageTooLarge && code != ErrorCode::kRecordListTooLarge) return;
        explain_refusal(context, topic, answer);
        response.is_changed = true;
      });
      return Fate::kStays;
    });
  }

 private:
  // Visits the topics whose new values get a key, with their names in the upstream.
  void visit_encrypted(const FilterContext& context, Message& message,
                       FunctionRef<Fate(const Name&, const std::string&, const EncryptRule&)> visit) const {
    visit_names(message, [&](const Name& name) {
      const auto own =
          name.entity == protocol::Entity::kTopic ? topics_.name_of(context, name) : std::nullopt;
      if (!own || own->empty()) return Fate::kStays;
      const std::string topic = concat(context.prefix(), *own);
      const EncryptRule* const rule = settings_.rule_for(topic, prefixes_);
      if (rule == nullptr || rule->key.empty() || is_topic_of_kafka(topic)) return Fate::kStays;
      return visit(name, topic, *rule);
    });
  }

  Fate admit(FilterContext& context, const Name& name, const std::string& topic,
             const EncryptRule& rule) const {
    const auto obstacle = limits_->obstacle(topic);
    if (!obstacle) {
      context.notes.get<Sizes>().has_written = true;
      return Fate::kStays;
    }
    if (obstacle->may_pass)
      name.item["partition_data"].for_each([&](const Field& one) { await_batch(context, name, one); });
    return context.refuse(
        name, {.code = obstacle->may_pass ? ErrorCode::kNotEnoughReplicas : ErrorCode::kPolicyViolation,
               .message = obstacle->message,
               .rule = rule.text,
               .resource = "topic",
               .name = topic});
  }

  // A batch of ordinary size is refused only if the limit has changed since its check. Then the producer
  // repeats the batch, and the proxy checks the limit before.
  void explain_refusal(FilterContext& context, const std::string& topic, const Field& answer) {
    const auto& large = context.notes.get<Sizes>().large;
    const auto batch = large.find({topic, answer["index"].number()});
    if (batch == large.end()) {
      limits_->forget(topic);
      answer["error_code"].set(protocol::wire(ErrorCode::kNotEnoughReplicas));
      return answer["error_message"].set("The size limit of the encrypted topic has changed.");
    }
    const std::string text = concat(
        "A batch for ", topic, " needs ", batch->second,
        " bytes after its encryption. Send smaller batches, or run: ",
        SizeLimits::command_for(topic, concat(SizeLimits::kBatchSetting, "=", std::bit_ceil(batch->second))));
    if (warning_.is_due()) size_filter_logger.warn(text);
    answer["error_message"].set(text);
  }

  // A limit of the topic would replace a larger default. A trial of the creation shows that default.
  bool finds_default(client::Sender& sender, FilterContext& context, Message& request, const Resume& resume) {
    using Response = protocol::CreateTopicsResponse;
    protocol::CreateTopicsRequest trial;
    trial.validate_only = true;
    visit_encrypted(context, request, [&](const Name& name, const std::string& topic, const EncryptRule&) {
      if (sets_batch_limit(name.item)) return Fate::kStays;
      auto& wanted = trial.topics.emplace_back();
      wanted.name = topic;
      wanted.num_partitions = static_cast<std::int32_t>(name.item["num_partitions"].number());
      wanted.replication_factor = static_cast<std::int16_t>(name.item["replication_factor"].number());
      return Fate::kStays;
    });
    if (trial.topics.empty()) return false;
    const auto take = [&sizes = context.notes.get<Sizes>(),
                       done = begin_wait(context, resume)](const Result<Response, client::Error>& response) {
      for (const Response answers = response.value_or(Response()); const auto& topic : answers.topics)
        for (std::size_t index = 0; topic.configs && index < topic.configs->size(); ++index)
          if (const auto& one = (*topic.configs)[index]; one.name == SizeLimits::kBatchSetting && one.value)
            sizes.default_suffices = !SizeLimits::is_too_low(one.name, *one.value);
      done();
    };
    sender.send({client::Target::Kind::kController},
                client::make_call<Response>(std::move(trial), {.timeout = std::chrono::seconds(2)}, take));
    return true;
  }

  static void make_room(const std::string& topic, const Field& wanted, bool default_suffices) {
    wanted["configs"].for_each([&](const Field& config) {
      if (!SizeLimits::is_too_low(config["name"].view(), config["value"].view())) return;
      size_filter_logger.info("The new topic ", topic, " gets ", config["name"].view(), "=",
                              SizeLimits::kMinBytes, " instead of ", trim(config["value"].view()),
                              ", because encryption makes batches larger");
      config["value"].set(concat(SizeLimits::kMinBytes));
    });
    if (default_suffices || sets_batch_limit(wanted)) return;
    const Field config = wanted["configs"].add();
    config["name"].set(SizeLimits::kBatchSetting);
    config["value"].set(concat(SizeLimits::kMinBytes));
  }

  const EncryptionSettings& settings_;
  const std::vector<std::string> prefixes_;
  TopicLookup& topics_;
  const std::shared_ptr<SizeLimits> limits_;
  OnceASecond warning_;
};

}  // namespace

void note_encrypted_size(FilterContext& context, const std::string& topic, std::int64_t partition,
                         std::size_t bytes) {
  if (std::cmp_greater(bytes, SizeLimits::kMinBytes))
    context.notes.get<Sizes>().large[{topic, partition}] = bytes;
}

FilterPtr make_size_filter(const FilterSettings& settings, TopicLookup& topics, const Clock& clock) {
  return std::make_unique<SizeFilter>(settings, topics, clock);
}

}  // namespace barnabas::proxy
