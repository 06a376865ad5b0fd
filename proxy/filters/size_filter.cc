// Lets writes pass only to encrypted topics that have room for full batches, and creates topics with that
// room.
#include <algorithm>
#include <bit>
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
  bool default_suffices = false;        // the brokers' message.max.bytes
  std::size_t largest_batch = 0;        // encrypted
  std::optional<std::int64_t> sent_ms;  // of a write to an encrypted topic
};

bool sets_batch_limit(const Field& topic) {
  bool is_set = false;
  topic["configs"].for_each(
      [&](const Field& one) { is_set |= one["name"].view() == SizeLimits::kBatchSetting; });
  return is_set;
}

bool is_too_large(const Field& answer) {
  const auto code = static_cast<ErrorCode>(answer["error_code"].number());
  return code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge;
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
    constexpr std::size_t kFitsByDefault = 1'000'000;
    client::Sender* const sender = topics_.own_client();
    if (sender == nullptr) return false;
    if (context.api == ApiKey::kCreateTopics) return finds_default(*sender, context, message, resume);
    SizeLimits::Topics topics;
    visit_encrypted(context, message, [&](const Name& name, const std::string& topic, const EncryptRule&) {
      if (message.is_request) topics.insert(topic);
      name.item["partition_responses"].for_each([&](const Field& answer) {
        if (is_too_large(answer)) topics.insert(topic);
      });
      return Fate::kStays;
    });
    if (topics.empty()) return false;
    // A limit can change after its check, as when a topic is created again. A refusal shows that, except with
    // acks=0.
    const bool distrusts = !message.is_request || (message["acks"].number() == 0 &&
                                                   context.notes.get<Sizes>().largest_batch > kFitsByDefault);
    if (limits_->waits(*sender, topics, distrusts, begin_wait(context, resume))) return true;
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
    return sizes != nullptr && sizes->sent_ms;
  }

  void on_response(FilterContext& context, Message& response) override {
    visit_encrypted(context, response, [&](const Name& name, const std::string& topic, const EncryptRule&) {
      name.item["partition_responses"].for_each([&](const Field& answer) {
        if (!is_too_large(answer)) return;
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
      context.notes.get<Sizes>().sent_ms = limits_->now_ms();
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

  // The limit has just been checked again. If it was too low, the producer repeats the batch.
  void explain_refusal(FilterContext& context, const std::string& topic, const Field& answer) {
    const Sizes& sizes = context.notes.get<Sizes>();
    if (limits_->may_have_lacked_room(topic, sizes.sent_ms.value_or(0))) {
      answer["error_code"].set(protocol::wire(ErrorCode::kNotEnoughReplicas));
      return answer["error_message"].set("The size limit of the encrypted topic has changed.");
    }
    const bool is_of_segment =
        answer["error_code"].number() == protocol::wire(ErrorCode::kRecordListTooLarge);
    // A broker that changes the compression needs more than the proxy has sent.
    const std::size_t advised =
        std::bit_ceil(std::max<std::size_t>(sizes.largest_batch, SizeLimits::kMinBytes + 1));
    const std::string text = concat(
        "A batch for ", topic, " is too large after its encryption. Send smaller batches, or run: ",
        SizeLimits::command_for(
            topic,
            concat(is_of_segment ? SizeLimits::kSegmentSetting : SizeLimits::kBatchSetting, "=", advised)));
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

void note_encrypted_size(FilterContext& context, std::size_t bytes) {
  std::size_t& largest = context.notes.get<Sizes>().largest_batch;
  largest = std::max(largest, bytes);
}

FilterPtr make_size_filter(const FilterSettings& settings, TopicLookup& topics, const Clock& clock) {
  return std::make_unique<SizeFilter>(settings, topics, clock);
}

}  // namespace barnabas::proxy
