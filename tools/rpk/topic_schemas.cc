#include "tools/rpk/topic_schemas.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "client/registry/record_frame.h"
#include "network/http/urls.h"
#include "serde/protobuf/message_names.h"
#include "tools/framework/print.h"
#include "tools/rpk/ranges.h"

namespace barnabas::tools::rpk {
namespace {

// Of the keys or the values at the ends of a topic.
struct SchemaUse {
  bool has_any = false;
  bool may_have_id = false, has_likely_id = false;
  std::vector<serde::Frame> frames = {};  // with the start of their payloads

  void add(const records::RecordView& record, bool is_key) {
    const auto& bytes = is_key ? record.key : record.value;
    if (!bytes) return;
    has_any = true;
    const auto frame = client::frame_in(record, is_key);
    if (!frame || (frame->guid.empty() && frame->id <= 0)) return;
    may_have_id = true;
    // A prefix that is missing from the bytes is in a header.
    has_likely_id |= !serde::read_frame(*bytes) || client::is_likely_frame(*frame, bytes->size(), is_key);
    constexpr std::size_t kMessageIndexBytes = 256;
    const ByteView start =
        frame->payload.view.first(std::min(frame->payload.view.size(), kMessageIndexBytes));
    frames.push_back(*frame);
    frames.back().payload = SharedBytes::own(Buffer(start.begin(), start.end()));
  }
};

bool has_subject(const OwnConnection& connection, const std::string& subject) {
  if (!connection.finds_registry()) return false;
  const std::string target = concat("/subjects/", http::percent_encode(subject), "/versions/latest");
  auto answer = client::RegistryClient(connection.registry_transport()).ask("GET", target);
  // Another program may have the default port. Only a registry has error codes of five digits.
  if (!connection.named_registry() &&
      (answer ? json::text_member(json::parse_or_null(*answer), "schema") == nullptr
              : answer.error().code < 10'000 && answer.error().code != 401))
    return false;
  if (!answer && answer.error().may_pass())
    answer = client::RegistryClient(connection.patient_registry_transport()).ask("GET", target);
  if (!answer && answer.error().code / 100 != 404)
    refuse(concat("it is not known whether the topic has a schema. ", answer.error().message,
                  "\n--schema-registry names another registry, and --raw asks none."));
  return answer.has_value();
}

// The messages of Protobuf that the records have, as far as the registry knows their schemas. The name of a
// schema's first message is empty, and so is that of other formats.
std::set<std::string> messages_in(const Call& call, const std::string& subject, const SchemaUse& stored) {
  client::RegistryClient registry(call.own().patient_registry_transport());
  std::set<std::string> names;
  for (const serde::Frame& frame : stored.frames)
    if (const auto known = registry.by_frame(frame, subject))
      names.insert(serde::message_name_in(*known->schema, frame.payload.view));
  return names;
}

std::optional<SchemaEncoder> encoder_of(const Call& call, const std::string& topic, bool is_key,
                                        const SchemaUse& stored) {
  const std::string part = is_key ? "key" : "value", flag = is_key ? "key-schema" : "schema",
                    subject = client::subject_of(topic, is_key);
  if (!call.has(flag)) {
    if (call.has("raw") || (is_key && !call.has("key") && !call.has("key-separator"))) return std::nullopt;
    const bool is_registered = has_subject(call.own(), subject);
    if (!is_registered && stored.has_likely_id)
      refuse(concat("the last ", part, "s of ", topic, " have schema ids, but no registry shows the subject ",
                    subject, ". Name it with --schema-registry, or write the lines as they are with --raw."));
    if (!is_registered) return std::nullopt;
    if (stored.has_any && !stored.may_have_id)
      refuse(concat("the subject ", subject, " exists, but the last ", part, "s of ", topic,
                    " have no schema ids. Choose --", flag, " or --raw."));
    print_error_line("The ", part, "s get the latest schema of ", subject,
                     ". --raw writes them as they are.");
  }
  Properties settings = call.own().registry();
  const std::set<std::string> messages =
      !is_key && call.has("message") ? std::set{call.value("message")} : messages_in(call, subject, stored);
  if (messages.size() > 1 && !is_key)
    refuse(concat("the last values of ", topic, " are different messages. Choose one with --message."));
  if (messages.size() == 1) settings.emplace_back(part + ".schema.full.name", *messages.begin());
  // The latest schema of the subject decides the format.
  return SchemaEncoder(serde::Format::kAvro, settings, topic, part);
}

}  // namespace

TopicSchemas choose_schemas(const Call& call, const std::string& topic) {
  constexpr std::int64_t kOffsets = 3;  // a transaction ends with a marker
  SchemaUse keys, values;
  try {
    if (!call.has("raw"))
      read_recent(call, topic, kOffsets, [&](const ReceivedRecord& one) {
        keys.add(*one.record, true);
        values.add(*one.record, false);
        return true;
      });
  } catch (const Failure&) {  // a writer may lack the right to read, and then the registry alone decides
    keys = values = {};
  }
  return {encoder_of(call, topic, true, keys), encoder_of(call, topic, false, values)};
}

}  // namespace barnabas::tools::rpk
