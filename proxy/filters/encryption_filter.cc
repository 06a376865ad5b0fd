// Encrypts the values in Produce requests. Records that cannot be encrypted leave the request.
#include <charconv>
#include <map>
#include <set>
#include <utility>

#include "common/logging.h"
#include "common/once_a_second.h"
#include "common/strings/text.h"
#include "proxy/encryption/encrypted_write.h"
#include "proxy/encryption/envelope.h"
#include "proxy/encryption/key_ring.h"
#include "proxy/encryption/size_limits.h"
#include "proxy/filters/filters.h"
#include "proxy/filters/record_work.h"
#include "records/registry_producer.h"

namespace barnabas::proxy {
namespace {

const Logger encryption_logger("proxy.Encryption");

// A lasting note of a client that has logged in to its broker.
struct BrokerLogin {};

// The state of one request.
struct Encryption {
  struct Part {
    std::string_view key;  // empty: the values stay plain
    Result<Buffer, CryptError> batches = {};
    UnpackedSizes sizes = {};
  };
  std::set<std::string> key_names;  // to which the parts refer
  std::map<RecordsAt, Part> parts;
  bool has_asked = false, has_encrypted = false, has_limits = false;
};

// Whether the batch is of a transaction whose epoch an earlier one may have had.
bool keeps_epoch(const FilterContext& context, const records::BatchView& batch) {
  constexpr std::int16_t kFirstWithEpochForEachTransaction = 12;  // version of Produce
  return batch.is_transactional() && context.version < kFirstWithEpochForEachTransaction;
}

// Whether new records may get the epoch and the sequences of a failed batch. The broker would take them for
// duplicates of its pieces. encryption/README.md says what each client does.
EncryptedWrite::Splitting splitting_for(const FilterContext& context, const records::BatchView& batch) {
  using enum EncryptedWrite::Splitting;
  constexpr std::pair kFirstSafeJava(2, 5);
  if (!batch.has_producer_id() || !context.client->live) return kFree;
  const auto names = context.client->live->names();
  const std::string &name = names.software_name, &version = names.software_version;
  if (name == "apache-kafka-java") {
    std::pair release(0, 0);
    const char* const end = version.data() + version.size();
    const char* const dot = std::from_chars(version.data(), end, release.first).ptr;
    if (dot != end) std::from_chars(dot + 1, end, release.second);
    // Confluent's builds 5.4 and 5.5 are Kafka 2.4 and 2.5.
    if (release.first == 5 && version.find("-c") != std::string::npos) release.first = 2;
    if (keeps_epoch(context, batch)) return kNever;
    return release < kFirstSafeJava ? kChecked : kFree;
  }
  const bool is_librdkafka =
      name.starts_with("confluent-kafka-") || name.contains("rdkafka") || version.contains("rdkafka");
  return is_librdkafka && !keeps_epoch(context, batch) ? kFree : kChecked;
}

// Empty if the duplicates of the batch's pieces could be recognized.
std::string_view obstacle_to_checks(const records::BatchView& batch, std::size_t limit,
                                    bool has_create_time) {
  if (!BatchCutter::has_all_timestamps(batch)) return "a safe split needs a timestamp in each record";
  if (has_create_time || BatchCutter::allows_marks(batch, limit)) return {};
  return "its records are too large for a safe split unless the topic is known to have CreateTime";
}

class EncryptionFilter final : public Filter {
 public:
  EncryptionFilter(const FilterSettings& settings, TopicLookup& topics, std::shared_ptr<KeyRing> ring,
                   std::shared_ptr<StoredPieces> pieces, const Clock& clock)
      : settings_(settings.encryption),
        prefixes_(settings.prefixes()),
        topics_(topics),
        ring_(std::move(ring)),
        limits_(std::make_shared<SizeLimits>(clock)),
        pieces_(std::move(pieces)),
        check_(std::make_shared<RetryCheck>(ring_)) {}

  bool begin(FilterContext& context) override {
    if (context.api == protocol::ApiKey::kSaslHandshake) context.client->lasting_notes->get<BrokerLogin>();
    return context.api == protocol::ApiKey::kProduce;
  }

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
        if (key && *key && part.batches) part.sizes = encryptor.sizes();
      }
      return !encryptor.allowance().is_spent();
    };
    if (!std::exchange(state.has_encrypted, true) && work_.run(context, resume, encrypt)) return true;
    return !std::exchange(state.has_limits, true) && find_limits(context, request, resume);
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
      std::map<std::int64_t, std::optional<EncryptedWrite::Plan>> plans;  // by partition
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
        if (batches && *key) {
          const ByteView plain = payload->contiguous();
          auto planned = plan_for(context, topic, part->second, plain);
          const auto [plan, is_new] = plans.emplace(partition["index"].number(), std::move(planned));
          if (!is_new) plan->second.reset();  // the answers could not be told apart
        }
        if (batches) *payload = Payload::own(std::move(*batches));
        if (!batches) context.refuse_partition(name, partition, refusal_of(batches.error(), topic, *rule));
        return batches.has_value();
      });
      partitions.for_each([&](const Field& partition) {
        auto& plan = plans[partition["index"].number()];
        const Payload* const payload = partition["records"].records();
        // The producer of the HTTP endpoint splits a refused batch itself.
        if (!plan || !context.client->live || payload == nullptr || payload->empty()) return;
        auto& write = context.notes.get<std::shared_ptr<EncryptedWrite>>();
        if (!write)
          write = std::make_shared<EncryptedWrite>(topics_.own_client(), *context.client, pieces_, check_);
        write->plan(payload, std::move(*plan));
      });
      return partitions.size() == 0 ? Fate::kLeaves : Fate::kStays;
    });
  }

 private:
  bool find_limits(FilterContext& context, Message& request, const Resume& resume) {
    constexpr std::size_t kMinBytes = 512;  // every topic is expected to take this
    const auto& parts = context.notes.get<Encryption>().parts;
    std::map<std::string, std::size_t> largest;
    visit_names(request, [&](const Name& name) {
      if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
      std::size_t bytes = 0;
      name.item["partition_data"].for_each([&](const Field& partition) {
        const auto part = parts.find({context, partition});
        if (part == parts.end() || part->second.sizes.batch == 0) return;
        // Even a small batch can meet the pieces of a failed one.
        if (part->second.sizes.batch > kMinBytes ||
            splitting_for(context, records::BatchView(*part->second.batches)) ==
                EncryptedWrite::Splitting::kChecked)
          bytes = std::max(bytes, part->second.sizes.batch);
      });
      if (bytes > 0) largest[name_in_cluster(context, name)] = bytes;
      return Fate::kStays;
    });
    client::Sender* const sender = largest.empty() ? nullptr : topics_.own_client();
    return sender != nullptr && limits_->find(*sender, largest, context, resume);
  }

  // Nullopt if the broker's answer needs no attention. A batch that must not or cannot be cut stays whole, so
  // that the broker refuses it.
  std::optional<EncryptedWrite::Plan> plan_for(const FilterContext& context, const std::string& topic,
                                               const Encryption::Part& part, ByteView plain) {
    const records::BatchView batch(*part.batches);
    // The writers of a schema registry share one id, and rely on the errors about its sequences.
    if (batch.size_in_bytes() != part.batches->size() || batch.producer_id() == records::kRegistryProducerId)
      return std::nullopt;
    const auto known = limits_->of(topic);
    const std::size_t limit = known.value_or(SizeLimits::assumed_for(plain.size()));
    const bool has_outgrown =
        plain.size() <= limit && std::max(part.sizes.batch, batch.size_in_bytes()) > limit;
    const bool is_cut = has_outgrown && part.sizes.largest_record <= limit;
    if (has_outgrown && !is_cut && (known || limit == SizeLimits::kDefaultBytes) &&
        batch.size_in_bytes() > limit && warning_.is_due()) {
      encryption_logger.warn("A record for ", topic, " needs ", part.sizes.largest_record,
                             " bytes after its encryption, but max.message.bytes is ",
                             known ? "" : "probably ", limit,
                             ". Raise that setting, or the broker refuses such records");
    }
    if (!is_cut && !batch.has_producer_id()) return std::nullopt;
    using enum EncryptedWrite::Splitting;
    EncryptedWrite::Plan plan{.topic = topic,
                              .limit = known,
                              .splitting = splitting_for(context, batch),
                              .is_of_transaction = keeps_epoch(context, batch)};
    // Brokers that demand a login just close the connection. Any other silence may pass, and the check stays.
    const bool lacks_login = topics_.own_login() == OwnLogin::kMissing ||
                             (topics_.own_login() == OwnLogin::kNone &&
                              context.client->lasting_notes->find<BrokerLogin>() != nullptr);
    if (plan.splitting == kChecked && !limits_->allows_checks(topic).value_or(!lacks_login))
      plan.splitting = kNeedsRights;
    plan.has_create_time = plan.splitting == kChecked && limits_->has_create_time(topic);
    plan.is_cut = is_cut && (plan.splitting == kFree || plan.splitting == kChecked);
    if (plan.is_cut && plan.splitting == kChecked) {
      const std::string_view obstacle = obstacle_to_checks(batch, limit, plan.has_create_time);
      plan.is_cut = obstacle.empty();
      if (!plan.is_cut && batch.size_in_bytes() > limit && warning_.is_due())
        encryption_logger.warn("An encrypted batch for ", topic, " is too large, and ", obstacle,
                               ". Use smaller batches or a larger max.message.bytes");
    }
    if (plan.is_cut) plan.plain.assign(plain.begin(), plain.end());
    return plan;
  }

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
  const std::shared_ptr<SizeLimits> limits_;
  const std::shared_ptr<StoredPieces> pieces_;
  const std::shared_ptr<RetryCheck> check_;
  OnceASecond warning_;
  RecordWork work_{4 << 20};  // what a batch of 1 MB with small records grows to
};

}  // namespace

FilterPtr make_encryption_filter(const FilterSettings& settings, TopicLookup& topics,
                                 std::shared_ptr<KeyRing> ring, std::shared_ptr<StoredPieces> pieces,
                                 const Clock& clock) {
  return std::make_unique<EncryptionFilter>(settings, topics, std::move(ring), std::move(pieces), clock);
}

}  // namespace barnabas::proxy
