#include "apps/seed/seed.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <nlohmann/json.hpp>

#include "common/file_reader.h"
#include "common/name_hint.h"
#include "common/text.h"

namespace barnabas::apps {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t kMostSeedBytes = std::size_t{64} << 20;

// The value that JSON would have. Text in quotes stays text.
Json to_json(const YAML::Node& node) {
  if (node.IsSequence()) {
    Json list = Json::array();
    for (const YAML::Node& item : node) list.push_back(to_json(item));
    return list;
  }
  if (node.IsMap()) {
    Json map = Json::object();
    for (const auto& entry : node) map[entry.first.Scalar()] = to_json(entry.second);
    return map;
  }
  if (!node.IsScalar()) return nullptr;
  const std::string& text = node.Scalar();
  if (node.Tag() == "!") return text;
  if (text == "true" || text == "false") return text == "true";
  if (const auto number = parse_number<std::int64_t>(text)) return *number;
  if (const auto number = parse_number<double>(text)) return *number;
  return text;
}

// The bytes of a key or value. Lists and mappings become JSON; null has none.
std::optional<Buffer> bytes_in(const YAML::Node& node) {
  if (!node.IsDefined() || node.IsNull()) return std::nullopt;
  const std::string text = node.IsScalar() ? node.Scalar() : to_json(node).dump();
  return Buffer(text.begin(), text.end());
}

class SeedParser {
 public:
  explicit SeedParser(const std::string& file) : file_(file) {}

  void parse(const YAML::Node& document) {
    if (document.IsNull()) return;
    read_map(document, "the file",
             {{"topics", [this](const YAML::Node& node) { read_topics(node); }},
              {"groups", [this](const YAML::Node& node) { read_groups(node); }}});
  }

  void fail(const YAML::Mark& mark, std::string_view text) {
    errors += concat(errors.empty() ? "" : "\n", file_, ":", std::max(mark.line, 0) + 1, ": ", text);
  }

  Seed seed;
  std::string errors;

 private:
  struct Key {
    std::string_view name;
    std::function<void(const YAML::Node&)> read;
  };

  void read_map(const YAML::Node& node, std::string_view what, const std::vector<Key>& keys) {
    if (!node.IsMap()) return fail(node.Mark(), concat(what, " must be a mapping"));
    for (const auto& entry : node) {
      const std::string name = entry.first.IsScalar() ? entry.first.Scalar() : std::string();
      const auto key = std::ranges::find(keys, name, &Key::name);
      if (key != keys.end()) {
        key->read(entry.second);
        continue;
      }
      std::vector<std::string_view> known;
      for (const Key& each : keys) known.push_back(each.name);
      fail(entry.first.Mark(), concat("unknown key '", name, "'. ", name_hint(name, known, "keys")));
    }
  }

  // Calls `read` for each name in a mapping.
  void read_names(const YAML::Node& node, std::string_view what,
                  const std::function<void(const std::string&, const YAML::Node&)>& read) {
    if (node.IsNull()) return;
    if (!node.IsMap()) return fail(node.Mark(), concat(what, " must be a mapping"));
    for (const auto& entry : node) {
      if (entry.first.IsScalar())
        read(entry.first.Scalar(), entry.second);
      else
        fail(entry.first.Mark(), concat("a name in ", what, " must be text"));
    }
  }

  template <class Number>
  std::optional<Number> read_number(const YAML::Node& node, std::string_view what, Number least) {
    const auto number = node.IsScalar() ? parse_number<Number>(node.Scalar()) : std::nullopt;
    if (number && *number >= least) return number;
    fail(node.Mark(), concat(what, " must be a number from ", least, " on"));
    return std::nullopt;
  }

  void read_topics(const YAML::Node& node) {
    read_names(node, "topics", [this](const std::string& name, const YAML::Node& topic) {
      SeedTopic added{.topic = {.name = name}};
      if (!topic.IsNull()) read_topic(topic, added);
      seed.topics.push_back(std::move(added));
    });
  }

  void read_topic(const YAML::Node& node, SeedTopic& topic) {
    const auto read_configs = [&](const YAML::Node& configs) {
      read_names(configs, "configs", [&](const std::string& key, const YAML::Node& value) {
        if (!value.IsScalar()) return fail(value.Mark(), concat(key, " must be text or a number"));
        topic.topic.configs.emplace_back(key, value.Scalar());
      });
    };
    const auto read_records = [&](const YAML::Node& records) {
      if (!records.IsSequence()) return fail(records.Mark(), "records must be a list");
      for (const YAML::Node& record : records) read_record(record, topic);
    };
    read_map(node, topic.topic.name,
             {{"partitions",
               [&](const YAML::Node& count) {
                 topic.topic.partitions_count = read_number<std::int32_t>(count, "partitions", 1);
               }},
              {"replicas",
               [&](const YAML::Node& count) {
                 topic.topic.replication_factor = read_number<std::int32_t>(count, "replicas", 1);
               }},
              {"configs", read_configs},
              {"records", read_records}});
  }

  void read_record(const YAML::Node& node, SeedTopic& topic) {
    admin::NewRecord record{.topic = topic.topic.name};
    if (node.IsMap()) {
      const auto read_headers = [&](const YAML::Node& headers) {
        read_names(headers, "headers", [&](const std::string& key, const YAML::Node& value) {
          record.headers.push_back({key, bytes_in(value)});
        });
      };
      read_map(node, "a record",
               {{"key", [&](const YAML::Node& key) { record.key = bytes_in(key); }},
                {"value", [&](const YAML::Node& value) { record.value = bytes_in(value); }},
                {"headers", read_headers},
                {"partition",
                 [&](const YAML::Node& number) {
                   record.partition = read_number<std::int32_t>(number, "partition", 0);
                 }},
                {"timestamp", [&](const YAML::Node& time) {
                   record.timestamp_ms = read_number<std::int64_t>(time, "timestamp", 0);
                 }}});
    } else {
      record.value = bytes_in(node);
    }
    topic.records.push_back(std::move(record));
  }

  void read_groups(const YAML::Node& node) {
    read_names(node, "groups", [this](const std::string& id, const YAML::Node& topics) {
      SeedGroup group{.id = id};
      read_names(topics, id, [&](const std::string& topic, const YAML::Node& offsets) {
        auto& added = group.topics[topic];
        if (!offsets.IsMap()) return added.push_back({.offset = read_offset(offsets)});
        for (const auto& entry : offsets) {
          const auto partition = read_number<std::int32_t>(entry.first, "a partition", 0);
          added.push_back({partition, read_offset(entry.second)});
        }
      });
      seed.groups.push_back(std::move(group));
    });
  }

  std::int64_t read_offset(const YAML::Node& node) {
    const std::string text = node.IsScalar() ? node.Scalar() : std::string();
    if (text == "earliest") return SeedOffset::kEarliest;
    if (text == "latest") return SeedOffset::kLatest;
    if (const auto offset = parse_number<std::int64_t>(text); offset && *offset >= 0) return *offset;
    fail(node.Mark(), "an offset must be earliest, latest or a number from 0 on");
    return 0;
  }

  const std::string& file_;
};

Result<std::vector<std::string>, std::string> files_of(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::vector{path};
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
    const std::string end = entry.path().extension();
    if (end == ".yaml" || end == ".yml" || end == ".json") files.push_back(entry.path());
  }
  if (error) return unexpected(concat("cannot read ", path, ": ", error.message()));
  std::ranges::sort(files);
  return files;
}

}  // namespace

Result<Seed, std::string> parse_seed(const std::string& text, const std::string& file) {
  SeedParser parser(file);
  try {
    parser.parse(YAML::Load(text));
  } catch (const YAML::Exception& error) {
    parser.fail(error.mark, error.msg);
  }
  if (!parser.errors.empty()) return unexpected(std::move(parser.errors));
  return std::move(parser.seed);
}

Result<Seed, std::string> read_seed(const std::string& path) {
  const auto files = files_of(path);
  if (!files) return unexpected(files.error());
  Seed all;
  for (const std::string& file : *files) {
    const auto text = read_file_text(file, FileKind::kAny, kMostSeedBytes);
    if (!text) return unexpected(text.error());
    auto seed = parse_seed(*text, file);
    if (!seed) return seed;
    std::ranges::move(seed->topics, std::back_inserter(all.topics));
    std::ranges::move(seed->groups, std::back_inserter(all.groups));
  }
  return all;
}

}  // namespace barnabas::apps
