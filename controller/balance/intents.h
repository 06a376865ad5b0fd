// The unfinished changes, as the metadata stores them.
#pragma once

#include "controller/balance/changes.h"
#include "controller/node_notes.h"
#include "controller/record.h"

namespace barnabas::controller::balance {

// Single facts of the balancer, such as the throttle that a user has chosen.
inline constexpr const char* kFactNotes = "barnabas.balance";

// These add a record, unless the image has the value already. nullopt deletes the key.
void put_config(const MetadataImage& image, const ConfigResource& resource, const std::string& key,
                std::optional<std::string> value, MetadataRecords& records);
void put_note(const MetadataImage& image, const char* notes, const std::string& key,
              std::optional<std::string> value, MetadataRecords& records);
std::optional<std::int64_t> noted_fact(const MetadataImage& image, const std::string& key);

struct Intent {
  Change change = Change::kRebalance;
  bool is_automatic = false;
  std::int32_t node = -1;
  std::int16_t factor = 0;
  // The topic of kFactor, or the directory of a voter that is removed. Otherwise it is zero.
  Uuid subject = {};

  // An intent replaces the one with the same key.
  std::string key() const;
  bool concerns(const Uuid& topic, const NodeIds& replicas) const;
  bool concerns(const Move& move) const { return concerns(move.topic_id, move.from); }
  // For the log, such as "The removal of node 3".
  std::string title(const MetadataImage& image) const;
  void store(const MetadataImage& image, MetadataRecords& records) const;
  void erase(const MetadataImage& image, MetadataRecords& records) const;
};

using Intents = std::vector<Intent>;
Intents stored_intents(const MetadataImage& image);

}  // namespace barnabas::controller::balance
