// Refuses batches with a record that is no JSON, or does not have a schema of its topic, or does not fit it.
#include <algorithm>

#include <nlohmann/json.hpp>
#include "client/registry/record_frame.h"

#include "common/json.h"
#include "proxy/filters/filters.h"
#include "proxy/filters/rule_text.h"
#include "proxy/filters/schema_lookup.h"

namespace barnabas::proxy {
namespace {

constexpr std::size_t kValidatedBytesMax = std::size_t{64} << 20;  // of a batch, decompressed
constexpr std::size_t kLookedUpSchemasMax = 100;                   // for one request

// What is wrong with the records of a partition.
struct Flaw {
  std::string message;
  std::int32_t record = -1;  // its index in the batch
  bool may_pass = false;     // the registry has given no definite answer
  bool may_quote = false;    // the message may have parts of the record, such as the keys of a map
};

// The state of one request.
struct Validation {
  bool is_valid = false;  // known before any lookup
  std::set<SchemaName> missing = {};
  std::shared_ptr<FoundSchemas> found = nullptr;  // null before the lookup
};

class ValidationFilter final : public Filter {
 public:
  ValidationFilter(const FilterSettings& settings, TopicLookup& topics)
      : rules_(settings.validation),
        encryption_(settings.encryption),
        prefixes_(settings.prefixes()),
        topics_(topics) {
    if (!settings.schema_registry.empty())
      schemas_.emplace(client::registry_transport(settings.schema_registry).value());
  }

  bool begin(Passage& passage) override { return passage.api == protocol::ApiKey::kProduce; }

  // Valid records with known schemas are read only here.
  bool waits(Passage& passage, Message& request, const Resume& resume) override {
    Validation& state = passage.notes.get<Validation>();
    state.is_valid = true;
    for_each_ruled(passage, request,
                   [&](const Name& name, const std::string& topic, const ValidationRule& rule) {
                     name.item["partition_data"].for_each([&](const Field& partition) {
                       if (check_batches(state, partition, topic, rule)) state.is_valid = false;
                     });
                     return Fate::kStays;
                   });
    state.found = std::make_shared<FoundSchemas>();
    if (state.missing.empty()) return false;
    state.is_valid = false;
    schemas_->find(passage, std::move(state.missing), state.found, resume);
    return true;
  }

  void on_request(Passage& passage, Message& request) override {
    Validation& state = passage.notes.get<Validation>();
    if (state.is_valid) return;
    for_each_ruled(passage, request,
                   [&](const Name& name, const std::string& topic, const ValidationRule& rule) {
                     const Field partitions = name.item["partition_data"];
                     partitions.keep_if([&](const Field& partition) {
                       const auto flaw = check_batches(state, partition, topic, rule);
                       if (!flaw || refuse(passage, request, name, partition,
                                           refusal_of(passage, *flaw, topic, rule), *flaw) == Fate::kStays)
                         return true;
                       request.is_changed = true;
                       return false;
                     });
                     return partitions.size() == 0 ? Fate::kLeaves : Fate::kStays;
                   });
  }

 private:
  using Visit = FunctionRef<Fate(const Name&, const std::string& topic, const ValidationRule&)>;

  // The first rule for a topic applies.
  void for_each_ruled(Passage& passage, Message& request, Visit visit) const {
    visit_names(request, [&](const Name& name) {
      if (name.entity != protocol::Entity::kTopic) return Fate::kStays;
      const auto topic = topics_.name_of(passage, name);
      // The filter for ids refuses such a topic, unless another request finds its name meanwhile.
      if (!topic) passage.notes.get<Validation>().is_valid = false;
      const auto rule = std::ranges::find_if(
          rules_, [&](const ValidationRule& one) { return topic && matches(one.topic, *topic); });
      return rule != rules_.end() ? visit(name, *topic, *rule) : Fate::kStays;
    });
  }

  Refusal refusal_of(const Passage& passage, const Flaw& flaw, const std::string& topic,
                     const ValidationRule& rule) const {
    const EncryptRule* encrypted = encryption_.rule_for(concat(passage.prefix(), topic), prefixes_);
    const bool is_secret = flaw.may_quote && encrypted != nullptr && !encrypted->key.empty();
    // Producers repeat a batch after NOT_ENOUGH_REPLICAS, and know that it was not written.
    return {
        .code = flaw.may_pass ? protocol::ErrorCode::kNotEnoughReplicas : protocol::ErrorCode::kInvalidRecord,
        .message = flaw.message,
        .rule = rule.text,
        .resource = "topic",
        .name = topic,
        .reports_only = rule.reports_only,
        .logged = is_secret ? "A record is invalid. The reason is not logged for an encrypted topic." : ""};
  }

  static Fate refuse(Passage& passage, const Message& request, const Name& name, const Field& partition,
                     const Refusal& why, const Flaw& flaw) {
    constexpr std::int16_t kFirstWithRecordErrors = 8;
    const Fate fate = passage.refuse_partition(name, partition, why);
    if (fate == Fate::kLeaves && flaw.may_pass) await_batch(passage, name, partition);
    if (fate == Fate::kLeaves && !flaw.may_pass && flaw.record >= 0 &&
        request.version >= kFirstWithRecordErrors) {
      const Field error = passage.last_refused["partition_responses"].item(0)["record_errors"].add();
      error["batch_index"].set(flaw.record);
      error["batch_index_error_message"].set(flaw.message);
    }
    return fate;
  }

  std::optional<Flaw> check_batches(Validation& state, const Field& partition, const std::string& topic,
                                    const ValidationRule& rule) const {
    if (rule.key == Demand::kAny && rule.value == Demand::kAny) return std::nullopt;
    const Payload* payload = partition["records"].records();
    records::BatchSplitter batches(payload == nullptr ? ByteView() : payload->contiguous());
    for (records::BatchView batch;;) {
      const records::SplitOutcome outcome = batches.next(batch);
      if (outcome == records::SplitOutcome::kEnd) return std::nullopt;
      if (outcome != records::SplitOutcome::kBatch) return Flaw{"The proxy cannot read the batch."};
      records::BatchRecords walk(
          batch, {.max_batch_bytes = kValidatedBytesMax, .max_record_bytes = kValidatedBytesMax});
      for (std::int32_t index = 0; const records::RecordView* record = walk.next(); ++index) {
        for (const bool is_key : {true, false}) {
          auto flaw = check_part(state, *record, is_key, topic, is_key ? rule.key : rule.value);
          if (flaw)
            return Flaw{concat(is_key ? "Key: " : "Value: ", flaw->message), index, flaw->may_pass,
                        flaw->may_quote};
        }
      }
      if (walk.fault() != records::RecordFault::kNone)
        return Flaw{
            concat("The proxy cannot read the batch: ", records::record_fault_name(walk.fault()), ".")};
    }
  }

  // Before the lookup, it only notes the schemas that are missing.
  std::optional<Flaw> check_part(Validation& state, const records::RecordView& record, bool is_key,
                                 const std::string& topic, Demand demand) const {
    const std::optional<ByteView>& bytes = is_key ? record.key : record.value;
    if (!bytes || demand == Demand::kAny) return std::nullopt;
    const auto flaw_in = [](const auto& verdict) {
      return verdict ? std::nullopt : std::optional(Flaw{.message = verdict.error(), .may_quote = true});
    };
    if (demand == Demand::kJson)
      return flaw_in(
          json::parse(as_text(*bytes), {.depth_max = serde::kMostDepth, .refuses_duplicates = false}));
    const auto frame = client::frame_in(record, is_key);
    if (!frame) return Flaw{frame.error()};
    const SchemaName name{client::subject_of(topic, is_key), frame->id, frame->guid};
    serde::SchemaPtr schema = schemas_->known(name);
    if (!schema && !state.found) {
      if (state.missing.size() < kLookedUpSchemasMax) state.missing.insert(name);
      return std::nullopt;
    }
    if (!schema) {
      const auto found = state.found->find(name);
      if (found == state.found->end()) return Flaw{"The schema has not been looked up yet.", -1, true};
      if (!found->second)
        return Flaw{found->second.error().message, -1, !found->second.error().is_about_schema()};
      schema = *found->second;
    }
    return demand == Demand::kPayload ? flaw_in(schema->validate(frame->payload.view)) : std::nullopt;
  }

  const std::vector<ValidationRule>& rules_;
  const EncryptionSettings& encryption_;
  const std::vector<std::string> prefixes_;
  TopicLookup& topics_;
  std::optional<SchemaLookup> schemas_;
};

}  // namespace

FilterPtr make_validation_filter(const FilterSettings& settings, TopicLookup& topics) {
  return std::make_unique<ValidationFilter>(settings, topics);
}

}  // namespace barnabas::proxy
