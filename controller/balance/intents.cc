#include "controller/balance/intents.h"

#include <utility>

#include "common/contains.h"
#include "common/strings/text.h"

namespace barnabas::controller::balance {

void put_config(const MetadataImage& image, const ConfigResource& resource, const std::string& key,
                std::optional<std::string> value, MetadataRecords& records) {
  if (image.config(resource, key) == value) return;
  protocol::ConfigRecord record;
  record.resource_type = std::to_underlying(resource.type);
  record.resource_name = resource.name;
  record.name = key;
  record.value = std::move(value);
  records.emplace_back(std::move(record));
}

void put_note(const MetadataImage& image, const char* notes, const std::string& key,
              std::optional<std::string> value, MetadataRecords& records) {
  put_config(image, {kNoteType, notes}, key, std::move(value), records);
}

std::optional<std::int64_t> noted_fact(const MetadataImage& image, const std::string& key) {
  return parse_number<std::int64_t>(image.config({kNoteType, kFactNotes}, key).value_or(""));
}

std::string Intent::key() const {
  if (change == Change::kRemove) return removal_key(node);
  if (change == Change::kRestore) return concat("restore ", node);
  if (change == Change::kFactor) return concat("factor ", subject);
  return change == Change::kRelieve ? "relieve" : "rebalance";
}

bool Intent::concerns(const Uuid& topic, const NodeIds& replicas) const {
  if (change == Change::kFactor) return topic == subject;
  return node < 0 || contains(replicas, node);
}

std::string Intent::title(const MetadataImage& image) const {
  if (change == Change::kRemove) return concat("The removal of node ", node);
  if (change == Change::kRestore) return concat("The replacement of the replicas of broker ", node);
  if (change == Change::kRelieve) return "The relief of filling or failed disks";
  if (change == Change::kRebalance) return "The rebalance";
  const auto topic = image.topic(subject);
  return concat("The change of topic ", topic ? topic->name : subject.to_string(),
                " to the replication factor ", factor);
}

void Intent::store(const MetadataImage& image, MetadataRecords& records) const {
  put_note(
      image, kChangeNotes, key(),
      concat(static_cast<int>(change), is_automatic ? " auto " : " user ", node, " ", factor, " ", subject),
      records);
}

void Intent::erase(const MetadataImage& image, MetadataRecords& records) const {
  put_note(image, kChangeNotes, key(), std::nullopt, records);
}

Intents stored_intents(const MetadataImage& image) {
  Intents intents;
  const auto notes = image.configs({kNoteType, kChangeNotes});
  for (const auto& [key, value] : *notes) {
    const std::vector<std::string> words = split(value, ' ');
    if (words.size() < 5) continue;
    const Intent intent{static_cast<Change>(parse_number<int>(words[0]).value_or(0)), words[1] == "auto",
                        parse_number<std::int32_t>(words[2]).value_or(-1),
                        parse_number<std::int16_t>(words[3]).value_or(0),
                        Uuid::parse(words[4]).value_or(Uuid())};
    // A later version may know other changes.
    if (intent.key() == key) intents.push_back(intent);
  }
  return intents;
}

}  // namespace barnabas::controller::balance
