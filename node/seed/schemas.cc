#include "client/registry/record_frame.h"
#include "node/seed/steps.h"
#include "serde/java_json.h"

namespace barnabas::node {
namespace {

using client::KnownSchema;
using client::RegistryError;

Result<void, std::string> encode_part(const KnownSchema& known, serde::Form form,
                                      std::optional<Buffer>& bytes) {
  if (!bytes) return {};
  auto payload = known.schema->encode(as_text(*bytes), form);
  if (!payload) {
    // A text of YAML has lost its quotes.
    std::string quoted;
    serde::append_quoted(quoted, as_text(*bytes));
    if (auto as_string = known.schema->encode(quoted, form)) payload = std::move(as_string);
  }
  if (!payload) return unexpected(std::move(payload.error()));
  bytes = serde::framed(known.id, *payload);
  return {};
}

}  // namespace

client::FromRegistry<std::vector<SeedTopic>> apply_seed_schemas(const Seed& seed,
                                                                client::RegistryClient& registry) {
  std::map<std::string, KnownSchema> last;
  for (const auto& [subject, source] : seed.schemas) {
    auto known = registry.add(subject, source);
    if (!known)
      return unexpected(
          RegistryError{known.error().code, concat("subject ", subject, ": ", known.error().message)});
    last[subject] = std::move(*known);
  }
  std::vector<SeedTopic> topics = seed.topics;
  for (SeedTopic& topic : topics) {
    for (const bool is_key : {true, false}) {
      const auto known = last.find(client::subject_of(topic.topic.name, is_key));
      for (std::size_t at = 0; known != last.end() && at < topic.records.size(); ++at) {
        services::NewRecord& record = topic.records[at];
        if (const auto done = encode_part(known->second, topic.form, is_key ? record.key : record.value);
            !done)
          return unexpected(RegistryError{RegistryError::kInvalidSchema,
                                          concat(is_key ? "key" : "value", " of record ", at + 1,
                                                 " of topic ", topic.topic.name, ": ", done.error())});
      }
    }
  }
  return topics;
}

}  // namespace barnabas::node
