// Encrypts the values in Produce requests. Records that cannot be encrypted leave the request.
#include <map>
#include <set>
#include <utility>

#include "common/strings/text.h"
#include "proxy/encryption/envelope.h"
#include "proxy/encryption/key_ring.h"
#include "proxy/filters/filters.h"
#include "proxy/filters/record_work.h"

namespace barnabas::proxy {
namespace {

// The state of one request.
struct Encryption {
  struct Part {
    std::string_view key;  // empty: the values stay plain
    Result<Buffer, CryptError> batches = {};
  };
  std::set<std::string> key_names;  // to which the parts refer
  std::map<RecordsAt, Part> parts;
  bool has_asked = false, has_encrypted = false;
};

class EncryptionFilter final : public Filter {
 public:
  EncryptionFilter(const FilterSettings& settings, TopicLookup& topics, std::shared_ptr<KeyRing> ring)
      : settings_(settings.encryption),
        prefixes_(settings.prefixes()),
        topics_(topics),
        ring_(std::move(ring)) {}

  bool begin(FilterContext& context) override { return context.api == protocol::ApiKey::kProduce; }

  bool waits_in_steps() const override { return true; }
  bool waits(FilterContext& context, Message& request, const Resume& resume) override {
    Encryption& state = context.notes.get<Encryption>();
    MessageKeys& keys = context.notes.get<MessageKeys>();
    if (!std::exchange(state.has_asked, true)) {
      visit_names(request, [&](const Name& name) {
        if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
        const std::string topic = name_in_cluster(context, name);
        const EncryptRule* rule = topic.empty() ? nullptr : settings_.rule_for(topic, prefixes_);
        if (rule == nullptr) return Fate::kStays;
        const std::string key = rule->key_for(topic);
        if (!key.empty()) ring_->want(keys, {key});
        const auto shared = state.key_names.insert(key).first;
        name.item["partition_data"].for_each(
            [&](const Field& partition) { state.parts[{context, partition}].key = *shared; });
        return Fate::kStays;
      });
      if (ring_->find_missing(context, resume)) return true;
    }
    if (state.parts.empty()) return false;
    const auto encrypt = [&state, &keys](ByteView frame, Allowance allowance) {
      Encryptor encryptor(allowance);
      for (auto& [at, part] : state.parts) {
        const FoundKey key = part.key.empty() ? FoundKey() : keys.get({std::string(part.key)});
        if (key) part.batches = encryptor.encrypt(at.in(frame), *key);
      }
      return !encryptor.allowance().is_spent();
    };
    if (!std::exchange(state.has_encrypted, true) && work_.run(context, resume, encrypt)) return true;
    for (const auto& [at, part] : state.parts)
      if (!part.key.empty() && part.batches) note_encrypted_size(context, part.batches->size());
    return false;
  }

  void on_request(FilterContext& context, Message& request) override {
    auto parts = std::exchange(context.notes.get<Encryption>().parts, {});
    visit_names(request, [&](const Name& name) {
      if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
      const std::string topic = name_in_cluster(context, name);
      if (topic.empty()) return context.refuse(name, {protocol::ErrorCode::kUnknownTopicOrPartition});
      const EncryptRule* rule = settings_.rule_for(topic, prefixes_);
      if (rule == nullptr) return Fate::kStays;
      request.is_changed = true;
      const FoundKey key =
          rule->key.empty() ? FoundKey() : context.notes.get<MessageKeys>().get({rule->key_for(topic)});
      const Field partitions = name.item["partition_data"];
      if (!key && key.error().is_temporary())
        partitions.for_each([&](const Field& partition) { await_batch(context, name, partition); });
      if (!key) return context.refuse(name, refusal_of(key.error(), topic, *rule));
      partitions.keep_if([&](const Field& partition) {
        Payload* const payload = partition["records"].records();
        if (payload == nullptr || payload->empty()) return true;
        const auto part = parts.find({context, partition});
        if (part == parts.end()) {  // another request has found the topic's name meanwhile
          await_batch(context, name, partition);
          context.refuse_partition(name, partition, {protocol::ErrorCode::kUnknownTopicId});
          return false;
        }
        auto& batches = part->second.batches;
        if (batches) *payload = Payload::own(std::move(*batches));
        if (!batches) context.refuse_partition(name, partition, refusal_of(batches.error(), topic, *rule));
        return batches.has_value();
      });
      return partitions.size() == 0 ? Fate::kLeaves : Fate::kStays;
    });
  }

 private:
  // Empty if the topic's id is unknown or zero.
  std::string name_in_cluster(const FilterContext& context, const Name& name) const {
    const std::string own = topics_.name_of(context, name).value_or("");
    return own.empty() ? own : concat(context.prefix(), own);
  }

  static protocol::ErrorCode code_of(CryptError::Kind kind) {
    switch (kind) {
      case CryptError::Kind::kKeyLost:
        return protocol::ErrorCode::kResourceNotFound;
      case CryptError::Kind::kDamaged:
        return protocol::ErrorCode::kInvalidRecord;
      case CryptError::Kind::kTooLarge:
        return protocol::ErrorCode::kMessageTooLarge;
      case CryptError::Kind::kKeyDelayed:
      case CryptError::Kind::kServiceDown:
        break;
    }
    return protocol::ErrorCode::kNotEnoughReplicas;  // producers repeat the batch
  }

  static Refusal refusal_of(const CryptError& error, const std::string& topic, const EncryptRule& rule) {
    return {.code = code_of(error.kind),
            .message = concat("The proxy cannot encrypt the records: ", error.reason, "."),
            .rule = rule.text,
            .resource = "topic",
            .name = topic};
  }

  const EncryptionSettings& settings_;
  const std::vector<std::string> prefixes_;
  TopicLookup& topics_;
  const std::shared_ptr<KeyRing> ring_;
  RecordWork work_{4 << 20};  // what a batch of 1 MB with small records grows to
};

}  // namespace

FilterPtr make_encryption_filter(const FilterSettings& settings, TopicLookup& topics,
                                 std::shared_ptr<KeyRing> ring) {
  return std::make_unique<EncryptionFilter>(settings, topics, std::move(ring));
}

}  // namespace barnabas::proxy
