#include "tools/rpk/correction.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <utility>

#include "client/registry/record_frame.h"
#include "serde/protobuf/message_names.h"
#include "services/admin/scan/fields.h"

namespace barnabas::tools::rpk {
namespace {

using services::scan::FieldPath;

// The last member may be new. False if the value lacks the other steps.
bool set_field(json::Value& at, std::span<const FieldPath::Step> steps, const json::Value& value,
               bool is_protobuf) {
  if (steps.empty()) {
    at = value;
    return true;
  }
  const FieldPath::Step& step = steps.front();
  const auto set_rest = [&](json::Value& inner) {
    return set_field(inner, steps.subspan(1), value, is_protobuf);
  };
  if (step.kind == FieldPath::Step::Kind::kMember) {
    if (!at.is_object()) return false;
    const std::string json_name = is_protobuf ? serde::default_json_name(step.name) : step.name;
    return set_rest(at[at.contains(json_name) ? json_name : step.name]);
  }
  if (!at.is_array()) return false;
  if (step.kind == FieldPath::Step::Kind::kItem) return step.index < at.size() && set_rest(at[step.index]);
  for (json::Value& item : at)
    if (!set_rest(item)) return false;
  return true;
}

}  // namespace

struct Correction::Change {
  FieldPath path;
  json::Value value;
};

Correction::Correction(const Call& call) : call_(call), registry_(call.own().patient_registry_transport()) {
  for (const std::string& text : call.values("set")) {
    services::scan::FieldSyntax syntax("--set", text);
    FieldPath path = syntax.path();
    const std::string_view rest = trim(trim(text).substr(path.text.size()));
    if (!syntax.take("=") || path.root != FieldPath::Root::kValue)
      refuse(concat("--set needs a field of the value, = and JSON, such as total=5, not ", text));
    auto value = json::parse(rest.substr(1));
    if (!value) refuse(concat("--set ", text, " needs JSON after =, so a string needs double quotes"));
    changes_.push_back({std::move(path), std::move(*value)});
  }
}

Correction::~Correction() = default;

bool Correction::replaces_all() const {
  return !changes_.empty() && changes_.front().path.steps.empty();
}

Result<std::string, std::string> Correction::changed(std::string_view text, bool is_protobuf) const {
  auto value =
      json::parse(replaces_all() ? "null" : text, {.what = "The value", .depth_max = serde::kMaxDepth});
  if (!value) return unexpected(concat(value.error(), " --set '$value=JSON' replaces all of it."));
  for (const Change& change : changes_)
    if (!set_field(*value, change.path.steps, change.value, is_protobuf))
      return unexpected(concat("The value has no place for ", change.path.text, "."));
  return json::print(*value);
}

Result<std::string, std::string> Correction::apply_with_schema(services::NewRecord& record,
                                                               const serde::Frame& frame) {
  const auto known = registry_.by_frame(frame, client::subject_of(record.topic, false));
  if (!known) return unexpected(known.error().message);
  const serde::Schema& schema = *known->schema;
  const ByteView payload = frame.payload.view;
  const std::string message = serde::message_name_in(schema, payload);
  const auto encode = [&](std::string_view text) {
    return schema.encode(text, serde::Form::kPlain, message);
  };
  const auto before = replaces_all() ? std::string() : schema.decode(payload, serde::Form::kPlain);
  if (!before) return before;
  if (!replaces_all() && schema.format() != serde::Format::kJson &&
      !std::ranges::equal(encode(*before).value_or(Buffer()), payload))
    return unexpected(std::string(
        "Encoding the value again would also change other bytes, such as fields that its schema lacks."));
  auto text = changed(*before, schema.format() == serde::Format::kProtobuf);
  const auto bytes = text ? encode(*text) : unexpected(text.error());
  if (!bytes) return unexpected(bytes.error());
  // The stored prefix stays. With the id in a header, the payload may begin with bytes of that header.
  Buffer& stored = *record.value;
  const std::ptrdiff_t prefix = std::ssize(stored) - std::ssize(payload);
  stored.resize(static_cast<std::size_t>(std::max<std::ptrdiff_t>(prefix, 0)));
  stored.insert(stored.end(), bytes->begin() + std::clamp<std::ptrdiff_t>(-prefix, 0, std::ssize(*bytes)),
                bytes->end());
  return text;
}

Result<std::string, std::string> Correction::apply(services::NewRecord& record) {
  if (changes_.empty() && (!call_.has("schema") || !record.value)) return {};
  if (!record.value) return unexpected(std::string("The record has no value to correct."));
  std::optional<ByteView> header;
  for (const auto& [name, value] : record.headers)
    if (name == serde::kValueSchemaHeader && value) header = *value;
  if (const auto frame = serde::read_frame(*record.value, header);
      frame && (header || (frame->id > 0 && !(replaces_all() && call_.has("schema")))))
    return changes_.empty() ? std::string() : apply_with_schema(record, *frame);
  auto text = changed(as_text(*record.value), false);
  if (!text) return text;
  std::string bytes = *text;
  try {
    if (!schemas_.contains(record.topic)) schemas_.emplace(record.topic, choose_schemas(call_, record.topic));
    if (const auto& encoder = schemas_.at(record.topic).values) bytes = encoder->encode(*text);
  } catch (const Failure& failure) {
    return unexpected(failure.message());
  }
  record.value.emplace(bytes.begin(), bytes.end());
  return text;
}

}  // namespace barnabas::tools::rpk
