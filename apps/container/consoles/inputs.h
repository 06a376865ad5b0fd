// The settings of a console from its variables, files and flags.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "apps/container/settings.h"
#include "apps/container/variables.h"
#include "common/settings/properties.h"

namespace barnabas::apps::consoles {

// Ends the start. The text is a sentence that names the setting.
struct Refusal : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Only the letters, in lower case, and the digits. Spring, Micronaut and Redpanda Console each accept several
// spellings of a name, such as kafka.clusters[0].read-only and KAFKA_CLUSTERS_0_READONLY.
std::string plain_name(std::string_view name);

// Among the settings that were added before.
enum class Rank : std::uint8_t { kLowest, kHighest };

// Finds settings by their plain_name(). Variables and flags have Rank::kHighest. An empty value counts as
// none. All methods throw Refusal. Lives during the start, on one thread.
class Inputs {
 public:
  using Names = std::initializer_list<std::string_view>;

  // With `has_placeholders`, ${NAME} and ${NAME:DEFAULT} in values stand for other settings. `facts` outlives
  // the object.
  Inputs(const ContainerFacts& facts, bool has_placeholders)
      : facts_(facts), has_placeholders_(has_placeholders) {}

  // Most variables belong to other programs. Only those that begin with one of `own` can be unread().
  void add_variables(const Variables& variables, Names own);
  // Takes -Dkey=value, --key=value and -key value, and skips other words. The JVM's own properties are never
  // unread().
  void add_flags(std::span<const std::string> words);
  // `source` is for errors.
  void add_yaml(const std::string& text, std::string_view source, Rank rank = Rank::kLowest);
  // The file has YAML, JSON or properties.
  void add_file(const std::string& path, Rank rank = Rank::kLowest);

  // KEY_FILE may name a file with the value.
  std::optional<std::string> find(std::string_view key);
  // With its placeholders, or empty.
  std::string raw(std::string_view key);
  std::string text(std::string_view key, std::string_view otherwise = {});
  bool flag(std::string_view key, bool otherwise);
  std::uint16_t port(std::string_view key, std::uint16_t otherwise);
  // A sequence, or a text with commas.
  std::vector<std::string> list(std::string_view key);
  // A mapping with keys as Kafka writes them.
  Properties properties(std::string_view key);
  // The rest of each key below this one, with dots. They do not count as read.
  std::vector<std::string> keys_below(std::string_view key) const;
  // "KEY.N" for each item of a sequence.
  std::vector<std::string> items(std::string_view key) const;
  // As the owner has spelled it.
  std::string name_of(std::string_view key) const;
  std::string read(const std::string& path) const;

  // Refuses each setting at or below one of these keys, unless it is false or KEY.enabled is. `what` names
  // the feature.
  void refuse(Names keys, std::string_view what);
  // The names, sorted.
  std::vector<std::string> unread() const;

 private:
  struct Entry {
    std::string name;
    std::string value;
    bool is_read = false;
  };

  void add(const Properties& properties, Rank rank);
  Entry* last(std::string_view key);
  std::string value_of(Entry& entry, int depth = 0);

  const ContainerFacts& facts_;
  const bool has_placeholders_;
  std::vector<Entry> entries_;
};

}  // namespace barnabas::apps::consoles
