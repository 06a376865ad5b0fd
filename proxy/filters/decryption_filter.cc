// Decrypts the values in the responses to Fetch and ShareFetch. A batch that cannot be decrypted is withheld.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "common/logging.h"
#include "common/strings/text.h"
#include "proxy/encryption/envelope.h"
#include "proxy/encryption/key_ring.h"
#include "proxy/filters/filters.h"
#include "proxy/filters/record_work.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;
using protocol::ErrorCode;

const Logger decryption_logger("proxy.Encryption");

// Java's consumers repeat a failed fetch at once.
constexpr std::chrono::milliseconds kPauseAfterFailedFetch(100);

// A lasting note of a share consumer. Each fetch without this key would use up a delivery attempt.
struct AwaitedKey {
  std::optional<KeyId> id;
};

// A share consumer would report acquired offsets without records as gaps, and the broker would drop them.
void remove_acquired(const Field& ranges, std::int64_t first, std::int64_t last) {
  for (std::size_t index = 0, count = ranges.size(); index < count; ++index) {
    if (ranges.item(index)["first_offset"].number() >= first ||
        ranges.item(index)["last_offset"].number() <= last)
      continue;
    ranges.add();  // splits the range, and keeps the order
    for (std::size_t to = count; to > index; --to)
      for (const char* field : {"first_offset", "last_offset", "delivery_count"})
        ranges.item(to)[field].copy(ranges.item(to - 1)[field]);
    ranges.item(index)["last_offset"].set(first - 1);
    ranges.item(index + 1)["first_offset"].set(last + 1);
    return;
  }
  ranges.keep_if([&](const Field& range) {
    const Field from = range["first_offset"], to = range["last_offset"];
    if (from.number() < first) {
      to.set(std::min(to.number(), first - 1));
    } else if (to.number() > last) {
      from.set(std::max(from.number(), last + 1));
    } else {
      return false;
    }
    return true;
  });
}

// What becomes of the records of a partition.
struct DecryptedPart {
  Buffer batches;
  std::vector<std::pair<std::int64_t, std::int64_t>> withheld;  // first and last offsets
  std::optional<CryptError> error;                              // of the first bad batch
  std::int64_t offset_after_error = 0;
};

// The state of one request and its response.
struct Decryption {
  std::map<RecordsAt, DecryptedPart> parts;
  std::optional<KeyId> delayed_key;
  bool has_awaited = false, has_read_ids = false, has_asked = false, has_decrypted = false;
};

void visit_keys_of_part(ByteView stored, Decryptor& decryptor) {
  records::BatchSplitter splitter(stored);
  for (records::BatchView batch;;) {
    const records::SplitOutcome outcome = splitter.next(batch);
    if (outcome == records::SplitOutcome::kLegacy) continue;
    if (outcome != records::SplitOutcome::kBatch || !decryptor.allowance().may_go_on()) return;
    decryptor.visit_keys(batch);
  }
}

// A consumer gets the batches before a bad one, and a share consumer also those after it.
DecryptedPart decrypt_part(ByteView stored, bool is_shared, Decryptor& decryptor) {
  DecryptedPart part;
  Buffer& out = part.batches;
  out.reserve(stored.size());
  records::BatchSplitter splitter(stored);
  for (records::BatchView batch; is_shared || !part.error;) {
    const std::size_t start = splitter.position();
    const records::SplitOutcome outcome = splitter.next(batch);
    if (outcome == records::SplitOutcome::kLegacy) {  // has no headers, so it is plain
      out.insert(out.end(), stored.data() + start, stored.data() + splitter.position());
    } else if (outcome != records::SplitOutcome::kBatch) {
      // A cut first batch tells an old client to ask for more bytes.
      if (start == 0) out.assign(stored.begin(), stored.end());
      break;
    } else if (!decryptor.allowance().may_go_on()) {
      part.withheld.emplace_back(batch.base_offset(), INT64_MAX);
      break;
    } else if (const auto done = decryptor.decrypt(batch, out); !done) {
      part.withheld.emplace_back(batch.base_offset(), batch.last_offset());
      if (part.error) continue;
      part.error = done.error();
      part.offset_after_error = batch.next_offset();
    }
  }
  return part;
}

class DecryptionFilter final : public Filter {
 public:
  DecryptionFilter(const FilterSettings& settings, TopicLookup& topics, std::shared_ptr<KeyRing> ring)
      : settings_(settings.encryption),
        prefixes_(settings.prefixes()),
        topics_(topics),
        ring_(std::move(ring)) {}

  bool begin(FilterContext& context) override {
    return context.api == ApiKey::kShareFetch && context.client->lasting_notes->get<AwaitedKey>().id;
  }

  bool waits_in_steps() const override { return true; }
  bool waits(FilterContext& context, Message& message, const Resume& resume) override {
    Decryption& state = context.notes.get<Decryption>();
    MessageKeys& keys = context.notes.get<MessageKeys>();
    if (message.is_request) {
      if (std::exchange(state.has_awaited, true)) return false;
      if (const auto& id = context.client->lasting_notes->get<AwaitedKey>().id) ring_->want(keys, *id);
      return ring_->find_missing(context, resume);
    }
    if (!std::exchange(state.has_read_ids, true)) {
      // The names still have the tenant's prefix.
      for_each_ruled(context, message, "",
                     [&](const Place& place) { state.parts.try_emplace({context, place.partition}); });
      if (!state.parts.empty() && work_.run(context, resume, reading_ids(context, state, keys))) return true;
    }
    if (state.parts.empty()) return false;
    if (!std::exchange(state.has_asked, true) && ring_->find_missing(context, resume)) return true;
    return !std::exchange(state.has_decrypted, true) &&
           work_.run(context, resume, decrypting(context, state, keys));
  }

  void on_request(FilterContext& context, Message& request) override {
    auto& awaited = context.client->lasting_notes->get<AwaitedKey>().id;
    const bool closes_session = request["share_session_epoch"].number() < 0;
    if (!awaited || closes_session) return;
    if (!settings_.decrypts_for(context.who.principal, awaited->master)) return awaited.reset();
    const FoundKey key = context.notes.get<MessageKeys>().get(*awaited);
    if (key || !key.error().is_temporary()) return awaited.reset();
    context.refuse_all(
        {ErrorCode::kShareSessionNotFound, concat("The proxy waits: ", key.error().reason, ".")});
    context.delay = std::max(context.delay, kPauseAfterFailedFetch);
  }

  bool wants_response(FilterContext& context) override {
    return context.api == ApiKey::kFetch || context.api == ApiKey::kShareFetch;
  }

  void on_response(FilterContext& context, Message& response) override {
    Decryption& state = context.notes.get<Decryption>();
    if (state.delayed_key && context.api == ApiKey::kShareFetch)
      context.client->lasting_notes->get<AwaitedKey>().id = state.delayed_key;
    bool has_failed = false, has_records = false;
    for_each_ruled(context, response, context.prefix(), [&](const Place& place) {
      response.is_changed = true;
      const auto part = state.parts.find({context, place.partition});
      if (part == state.parts.end())
        context.closes = "a response has changed while its records were decrypted";
      else
        (deliver(context, place, part->second) ? has_records : has_failed) = true;
    });
    if (has_failed && !has_records) context.delay = std::max(context.delay, kPauseAfterFailedFetch);
  }

 private:
  // A partition with records, of a topic with a rule.
  struct Place {
    const std::string& topic;  // in the cluster
    const EncryptRule& rule;
    const Field& partition;
  };

  // `removed` is the prefix that the names in the response lack.
  void for_each_ruled(FilterContext& context, Message& response, std::string_view removed,
                      FunctionRef<void(const Place&)> visit) const {
    visit_names(response, [&](const Name& name) {
      const auto own = topics_.name_of(context, name);
      const std::string topic = concat(name.text != nullptr ? removed : context.prefix(), own.value_or(""));
      const EncryptRule* rule = settings_.rule_for(topic, prefixes_);
      name.item["partitions"].for_each([&](const Field& partition) {
        const Payload* payload = partition["records"].records();
        if (payload == nullptr || payload->empty()) return;
        // On a new connection, the client names the topics of its session again.
        if (!own) context.closes = "a response has records of a topic with an unknown id";
        if (own && rule != nullptr) visit({topic, *rule, partition});
      });
      return Fate::kStays;
    });
  }

  RecordWork::Job reading_ids(const FilterContext& context, const Decryption& state,
                              MessageKeys& keys) const {
    return [this, &context, &state, &keys](ByteView frame, Allowance allowance) {
      const auto want = [&](const KeyId& id) {
        if (settings_.decrypts_for(context.who.principal, id.master)) ring_->want(keys, id);
        return FoundKey();
      };
      Decryptor decryptor(want, allowance);
      for (const auto& [at, part] : state.parts) visit_keys_of_part(at.in(frame), decryptor);
      return !decryptor.allowance().is_spent();
    };
  }

  RecordWork::Job decrypting(const FilterContext& context, Decryption& state, const MessageKeys& keys) const {
    return [this, &context, &state, &keys](ByteView frame, Allowance allowance) {
      const auto key_of = [&](const KeyId& id) {
        if (!settings_.decrypts_for(context.who.principal, id.master)) return FoundKey();
        FoundKey key = keys.get(id);
        if (!key && key.error().is_temporary()) state.delayed_key = id;
        return key;
      };
      Decryptor decryptor(key_of, allowance);
      for (auto& [at, part] : state.parts)
        part = decrypt_part(at.in(frame), context.api == ApiKey::kShareFetch, decryptor);
      return !decryptor.allowance().is_spent();
    };
  }

  // False if the client gets an error, because there are only bad batches for it.
  bool deliver(FilterContext& context, const Place& place, DecryptedPart& part) {
    const Field acquired = place.partition["acquired_records"];
    for (const auto& [first, last] : part.withheld) remove_acquired(acquired, first, last);
    auto& error = part.error;
    if (error) error = report(context, place, part.offset_after_error, *error);
    const bool fails =
        error && (context.api == ApiKey::kShareFetch ? acquired.size() == 0 : part.batches.empty());
    *place.partition["records"].records() = fails ? Payload() : Payload::own(std::move(part.batches));
    if (!fails) return true;
    place.partition["error_code"].set(protocol::wire(code_of(context, *error)));
    place.partition["error_message"].set(error->reason);
    return false;
  }

  // Returns the error with the logged sentence as its reason.
  CryptError report(const FilterContext& context, const Place& place, std::int64_t next_offset,
                    CryptError error) {
    error.reason = concat("Cannot decrypt offset ", error.offset, " of ", place.topic, "-",
                          place.partition["partition_index"].number(), ": ", error.reason,
                          ". The next batch begins at offset ", next_offset);
    context.audit({.event = "request",
                   .result = "refused",
                   .rule = place.rule.text,
                   .resource = "topic",
                   .name = place.topic,
                   .detail = error.reason});
    if (warning_.is_due()) decryption_logger.warn(error.reason);
    return error;
  }

  static ErrorCode code_of(const FilterContext& context, const CryptError& error) {
    constexpr std::int16_t kFirstWithStorageError = 6;
    if (error.kind == CryptError::Kind::kKeyLost) return ErrorCode::kResourceNotFound;
    if (!error.is_temporary()) return ErrorCode::kCorruptMessage;
    const bool is_old = context.api == ApiKey::kFetch && context.version < kFirstWithStorageError;
    return is_old ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kKafkaStorageError;
  }

  const EncryptionSettings& settings_;
  const std::vector<std::string> prefixes_;
  TopicLookup& topics_;
  const std::shared_ptr<KeyRing> ring_;
  OnceASecond warning_;
  RecordWork work_{8 << 20};  // twice of what a Fetch request asks for
};

}  // namespace

FilterPtr make_decryption_filter(const FilterSettings& settings, TopicLookup& topics,
                                 std::shared_ptr<KeyRing> ring) {
  return std::make_unique<DecryptionFilter>(settings, topics, std::move(ring));
}

}  // namespace barnabas::proxy
