// Encrypts the values in Produce requests. Records that cannot be encrypted leave the request.
#include "common/text.h"
#include "proxy/encryption/envelope.h"
#include "proxy/encryption/key_ring.h"
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

class EncryptionFilter final : public Filter {
 public:
  EncryptionFilter(const FilterSettings& settings, TopicLookup& topics, std::shared_ptr<KeyRing> ring)
      : settings_(settings.encryption),
        prefixes_(settings.prefixes()),
        topics_(topics),
        ring_(std::move(ring)) {}

  bool begin(Passage& passage) override { return passage.api == protocol::ApiKey::kProduce; }

  bool waits(Passage& passage, Message& request, const Resume& resume) override {
    MessageKeys& keys = passage.notes.get<MessageKeys>();
    visit_names(request, [&](const Name& name) {
      if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
      const std::string topic = name_in_cluster(passage, name);
      const EncryptRule* rule = topic.empty() ? nullptr : settings_.rule_for(topic, prefixes_);
      if (rule != nullptr && !rule->key.empty()) ring_->want(keys, {rule->key_for(topic)});
      return Fate::kStays;
    });
    return ring_->find_missing(passage, resume);
  }

  void on_request(Passage& passage, Message& request) override {
    Encryptor encryptor;
    visit_names(request, [&](const Name& name) {
      if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
      const std::string topic = name_in_cluster(passage, name);
      if (topic.empty()) return passage.refuse(name, {protocol::ErrorCode::kUnknownTopicOrPartition});
      const EncryptRule* rule = settings_.rule_for(topic, prefixes_);
      if (rule == nullptr) return Fate::kStays;
      request.is_changed = true;
      const FoundKey key =
          rule->key.empty() ? FoundKey() : passage.notes.get<MessageKeys>().get({rule->key_for(topic)});
      const Field partitions = name.item["partition_data"];
      if (!key && key.error().is_temporary())
        partitions.for_each([&](const Field& partition) { await_batch(passage, name, partition); });
      if (!key) return passage.refuse(name, refusal_of(key.error(), topic, *rule));
      partitions.keep_if([&](const Field& partition) {
        Payload* const payload = partition["records"].records();
        if (payload == nullptr) return true;
        auto batches = encryptor.encrypt(payload->contiguous(), *key);
        if (batches) *payload = Payload::own(std::move(*batches));
        if (!batches) passage.refuse_partition(name, partition, refusal_of(batches.error(), topic, *rule));
        return batches.has_value();
      });
      return partitions.size() == 0 ? Fate::kLeaves : Fate::kStays;
    });
  }

 private:
  // Empty if the topic's id is unknown or zero.
  std::string name_in_cluster(const Passage& passage, const Name& name) const {
    const std::string own = topics_.name_of(passage, name).value_or("");
    return own.empty() ? own : concat(passage.prefix(), own);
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
};

}  // namespace

FilterPtr make_encryption_filter(const FilterSettings& settings, TopicLookup& topics,
                                 std::shared_ptr<KeyRing> ring) {
  return std::make_unique<EncryptionFilter>(settings, topics, std::move(ring));
}

}  // namespace barnabas::proxy
