#include "tools/console/schema_records.h"

#include <nlohmann/json.hpp>

#include "client/registry/record_frame.h"
#include "client/registry/subject_rules.h"
#include "serde/protobuf/message_names.h"
#include "tools/framework/property_options.h"
#include "tools/framework/text_file.h"

namespace barnabas::tools {
namespace {

Failure serialization_failure(std::string message) {
  return {"org.apache.kafka.common.errors.SerializationException", std::move(message)};
}

template <class T>
T or_throw(Result<T, std::string> result) {
  if (!result) throw serialization_failure(std::move(result.error()));
  return std::move(*result);
}

template <class T>
T or_throw(client::FromRegistry<T> result) {
  if (!result)
    throw serialization_failure(concat(result.error().message, " (error code ", result.error().code, ")"));
  return std::move(*result);
}

client::RegistryTransport transport_of(const Properties& properties) {
  return or_throw(
      client::registry_transport([&properties](std::string_view name) -> std::optional<std::string> {
        if (const std::string* value = find_property(properties, name)) return *value;
        return name == "schema.registry.url" ? std::optional("http://localhost:8081") : std::nullopt;
      }));
}

std::string subject_for(const serde::Source& source, client::RegistryClient& registry,
                        const std::string& strategy, const std::string& topic, const std::string& part) {
  const auto known = client::strategy_of_class(strategy);
  if (known == client::SubjectStrategy::kTopic) return concat(topic, "-", part);
  if (!known || source.text.empty())
    throw serialization_failure(concat(part, ".subject.name.strategy must be TopicNameStrategy, or with ",
                                       part, ".schema also RecordNameStrategy or TopicRecordNameStrategy."));
  return client::subject_of_record(*known, topic, or_throw(registry.parse(source, "."))->name());
}

serde::Form form_in(const Properties& properties) {
  return flag_property(properties, "plain.json", false) ? serde::Form::kPlain : serde::Form::kLenient;
}

}  // namespace

std::optional<serde::Format> format_of_class(std::string_view name, std::string_view kind) {
  using serde::Format;
  for (const auto& [start, format] :
       {std::pair("Avro", Format::kAvro), std::pair("Protobuf", Format::kProtobuf),
        std::pair("JsonSchema", Format::kJson)}) {
    if (name.substr(name.rfind('.') + 1) == concat(start, "Message", kind)) return format;
  }
  return std::nullopt;
}

SchemaEncoder::SchemaEncoder(serde::Format format, const Properties& properties, const std::string& topic,
                             const std::string& part)
    : message_(text_property(properties, part + ".schema.full.name", "")), form_(form_in(properties)) {
  client::RegistryClient registry(transport_of(properties));
  const json::Value references = or_throw(
      json::parse(text_property(properties, part + ".refs", "[]"), {.what = "The list of references"}));
  serde::Source source = or_throw(serde::read_source({{"references", references}}));
  source.format = format;
  const std::string* file = find_property(properties, part + ".schema.file");
  source.text = file != nullptr ? read_text_file(*file) : text_property(properties, part + ".schema", "");
  const std::string subject = subject_for(
      source, registry, text_property(properties, part + ".subject.name.strategy", "TopicNameStrategy"),
      topic, part);
  const std::int32_t id = int_property(properties, part + ".schema.id", 0);
  const bool registers =
      flag_property(properties, "auto.register", flag_property(properties, "auto.register.schemas", true));
  const bool takes_latest =
      source.text.empty() || (!registers && flag_property(properties, "use.latest.version", false));
  const client::KnownSchema known = or_throw(id != 0        ? registry.by_id(id, subject)
                                             : takes_latest ? registry.by_version(subject)
                                             : registers    ? registry.add(subject, source)
                                                            : registry.find(subject, source));
  id_ = known.id;
  schema_ = known.schema;
}

std::string SchemaEncoder::encode(std::string_view text) const {
  return std::string(as_text(serde::framed(id_, or_throw(schema_->encode(text, form_, message_)))));
}

SchemaDecoder::SchemaDecoder(const Properties& properties)
    : registry_(std::make_shared<client::RegistryClient>(transport_of(properties))),
      prints_ids_(flag_property(properties, "print.schema.ids", false)),
      id_separator_(text_property(properties, "schema.id.separator", "\t")),
      form_(form_in(properties)) {}

std::string SchemaDecoder::decode(const client::ReceivedRecord& received, bool is_key) const {
  const serde::Frame frame = or_throw(client::frame_in(*received.record, is_key));
  const client::KnownSchema known =
      or_throw(registry_->by_frame(frame, client::subject_of(received.topic, is_key)));
  std::string text = or_throw(known.schema->decode(frame.payload.view, form_));
  if (prints_ids_) text += id_separator_ + (frame.guid.empty() ? concat(frame.id) : frame.guid);
  return text;
}

std::optional<std::string> SchemaDecoder::decode_bare(std::string_view topic, bool is_key, ByteView bytes) {
  if (!serde::may_be_bare_protobuf(bytes)) return std::nullopt;
  const auto [latest, is_new] = latest_.try_emplace(client::subject_of(topic, is_key));
  auto& [subject, schema] = *latest;
  if (is_new) schema = registry_->by_version(subject).value_or(client::KnownSchema()).schema;
  const auto payload = schema ? serde::guess_payload(*schema, bytes) : std::nullopt;
  if (!payload) return std::nullopt;
  auto text = schema->decode(*payload, form_);
  return text ? std::optional(std::move(*text)) : std::nullopt;
}

}  // namespace barnabas::tools
