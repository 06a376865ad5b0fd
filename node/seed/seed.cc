#include "node/seed/seed.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>

#include "common/encoding/base64.h"
#include "common/encoding/json.h"
#include "common/encoding/text_encoding.h"
#include "common/encoding/yaml.h"
#include "common/settings/file_reader.h"
#include "common/strings/letter_case.h"
#include "common/strings/name_hint.h"
#include "common/strings/text.h"

namespace barnabas::node {
namespace {

constexpr std::size_t kMaxSeedBytes = std::size_t{64} << 20;
constexpr int kMaxValueLevels = 500;
// A second one of these keys adds to the first. Any other would replace it.
constexpr std::string_view kRepeatableKeys[] = {"topics",  "groups",  "schemas",   "configs",
                                                "records", "headers", "references"};

Buffer binary_in(const YAML::Node& node) {
  std::string text = node.Scalar();
  std::erase_if(text, [](char letter) { return letter == ' ' || letter == '\n'; });
  auto bytes = base64_decode(text, Base64::kStandard);
  if (!bytes || !node.IsScalar()) throw YAML::Exception(node.Mark(), "!!binary needs base64");
  return std::move(*bytes);
}

// For the places that need text, such as names and settings.
YAML::Node not_binary(const YAML::Node& node) {
  if (yaml::standard_tag(node.Tag()) == "binary")
    throw YAML::Exception(node.Mark(), "!!binary is only for a record's key, value and header values");
  return node;
}

// Numbers keep their digits. What JSON cannot write in the same way, such as 007 or .inf, is text.
std::string scalar_json(const YAML::Node& node) {
  const std::string& text = node.Scalar();
  if (!is_utf8(text)) throw YAML::Exception(node.Mark(), "the text is not UTF-8");
  const std::string_view tag = yaml::standard_tag(node.Tag());
  if (tag == "binary") return json::print(base64_encode(binary_in(node), Base64::kStandard));
  const bool is_text = node.Tag() == "!" || tag == "str" || text.empty();
  if (!is_text) {
    if (text == "true" || text == "True" || text == "TRUE") return "true";
    if (text == "false" || text == "False" || text == "FALSE") return "false";
    if (text.find_first_not_of("0123456789+-.eE") == std::string::npos && json::is_valid(text)) return text;
  }
  if (tag == "int" || tag == "float" || tag == "bool")
    throw YAML::Exception(node.Mark(), concat("!!", tag, " ", text, " must be written as in JSON"));
  return json::print(text);
}

// Aliases can make a short file large, so size and depth have limits.
void append_json(const YAML::Node& node, int level, std::string& out) {
  if (level > kMaxValueLevels || out.size() > kMaxSeedBytes)
    throw YAML::Exception(node.Mark(), concat("a value may have 64 MiB and ", kMaxValueLevels, " levels"));
  if (!node.IsSequence() && !node.IsMap()) {
    out += node.IsScalar() ? scalar_json(node) : "null";
    return;
  }
  out += node.IsMap() ? '{' : '[';
  for (const auto& entry : node) {
    if (node.IsMap()) {
      if (!entry.first.IsScalar() || !is_utf8(entry.first.Scalar()))
        throw YAML::Exception(entry.first.Mark(), "a name in a value must be text");
      out += json::print(entry.first.Scalar()) + ':';
    }
    append_json(node.IsMap() ? entry.second : YAML::Node(entry), level + 1, out);
    out += ',';
  }
  if (out.back() == ',') out.pop_back();
  out += node.IsMap() ? '}' : ']';
}

// The bytes of a key or value. Lists and mappings become JSON; null has none.
std::optional<Buffer> bytes_in(const YAML::Node& node) {
  if (!node.IsDefined() || node.IsNull()) return std::nullopt;
  if (yaml::standard_tag(node.Tag()) == "binary") return binary_in(node);
  std::string text = node.IsScalar() ? node.Scalar() : "";
  if (!node.IsScalar()) append_json(node, 0, text);
  return Buffer(text.begin(), text.end());
}

class SeedParser {
 public:
  // Adds the contents of a file. Entries for the same topic or group are merged.
  void parse(const std::string& text, const std::string& file) {
    file_ = file;
    try {
      for (const YAML::Node& document : yaml::load_all(text, {.allows_binary = true}))
        read_document(document);
    } catch (const YAML::Exception& error) {
      fail(error.mark, error.msg);
    }
  }

  Result<Seed, std::string> take() {
    if (!errors_.empty()) return unexpected(std::move(errors_));
    return std::move(seed_);
  }

 private:
  void read_document(const YAML::Node& document) {
    if (document.IsNull()) return;
    read_map(document, "the file",
             {{"topics", [this](const YAML::Node& node) { read_topics(node); }},
              {"groups", [this](const YAML::Node& node) { read_groups(node); }},
              {"schemas", [this](const YAML::Node& node) { read_subjects(node); }}},
             true);
  }

  void fail(const YAML::Mark& mark, std::string_view text) {
    errors_ += concat(errors_.empty() ? "" : "\n", file_, ":", std::max(mark.line, 0) + 1, ": ", text);
  }

  struct Key {
    std::string_view name;
    std::function<void(const YAML::Node&)> read;
  };

  void read_map(const YAML::Node& node, std::string_view what, const std::vector<Key>& keys,
                bool is_document = false) {
    if (!node.IsMap()) return fail(node.Mark(), concat(what, " must be a mapping"));
    std::map<std::string, YAML::Node> seen;
    for (const auto& entry : node) {
      const std::string name = entry.first.IsScalar() ? entry.first.Scalar() : std::string();
      if (is_document && name.starts_with("x-")) continue;
      const auto [earlier, is_new] = seen.try_emplace(name, entry.second);
      if (!is_new && std::ranges::count(kRepeatableKeys, name) == 0 &&
          bytes_in(earlier->second) != bytes_in(entry.second))
        fail(entry.first.Mark(), concat("'", name, "' is there twice"));
      const auto key = std::ranges::find(keys, name, &Key::name);
      if (key != keys.end()) {
        key->read(entry.second);
        continue;
      }
      std::vector<std::string_view> known;
      for (const Key& each : keys) known.push_back(each.name);
      fail(entry.first.Mark(),
           concat("unknown key '", name, "'. ", name_hint(name, known, "keys"),
                  is_document ? " A key that only holds anchors must begin with 'x-'." : ""));
    }
  }

  // Calls `read` for each name in a mapping.
  void read_names(const YAML::Node& node, std::string_view what,
                  const std::function<void(const std::string&, const YAML::Node&)>& read) {
    if (node.IsNull()) return;
    if (!node.IsMap()) return fail(node.Mark(), concat(what, " must be a mapping"));
    for (const auto& entry : node) {
      if (entry.first.IsScalar())
        read(not_binary(entry.first).Scalar(), entry.second);
      else
        fail(entry.first.Mark(), concat("a name in ", what, " must be text"));
    }
  }

  template <class Number>
  std::optional<Number> read_number(const YAML::Node& node, std::string_view what, Number least) {
    const auto number = node.IsScalar() ? parse_number<Number>(not_binary(node).Scalar()) : std::nullopt;
    if (number && *number >= least) return number;
    fail(node.Mark(), concat(what, " must be a number from ", least, " on"));
    return std::nullopt;
  }

  void read_topics(const YAML::Node& node) {
    read_names(node, "topics", [this](const std::string& name, const YAML::Node& topic) {
      const auto [place, is_new] = topic_places_.try_emplace(name, seed_.topics.size());
      if (is_new) seed_.topics.push_back({.topic = {.name = name}});
      if (!topic.IsNull()) read_topic(topic, seed_.topics[place->second]);
    });
  }

  void read_topic(const YAML::Node& node, SeedTopic& topic) {
    const auto read_configs = [&](const YAML::Node& configs) {
      read_names(configs, "configs", [&](const std::string& key, const YAML::Node& value) {
        if (!value.IsScalar()) return fail(value.Mark(), concat(key, " must be text or a number"));
        for (const auto& [name, earlier] : topic.topic.configs) {
          if (name != key) continue;
          if (earlier != value.Scalar()) fail(value.Mark(), concat("'", key, "' is there twice"));
          return;
        }
        topic.topic.configs.emplace_back(key, not_binary(value).Scalar());
      });
    };
    const auto read_records = [&](const YAML::Node& records) {
      if (!records.IsSequence()) return fail(records.Mark(), "records must be a list");
      for (const YAML::Node& record : records) read_record(record, topic);
    };
    const std::size_t earlier_records = topic.records.size();
    const auto read_form = [&](const YAML::Node& flag) {
      const std::string text = flag.IsScalar() ? scalar_json(flag) : "";
      if (text != "true" && text != "false") fail(flag.Mark(), "plain must be true or false");
      const serde::Form form = text == "true" ? serde::Form::kPlain : serde::Form::kStandard;
      if (form != topic.form && (earlier_records > 0 || topic.form == serde::Form::kPlain))
        fail(flag.Mark(), "'plain' must be the same for all records of a topic");
      topic.form = form;
    };
    const auto read_count = [&](std::string_view what, std::optional<std::int32_t>& to) {
      return [this, what, &to](const YAML::Node& count) {
        const auto number = read_number<std::int32_t>(count, what, 1);
        if (to && number && to != number) fail(count.Mark(), concat("'", what, "' has two different values"));
        to = number;
      };
    };
    read_map(node, topic.topic.name,
             {{"partitions", read_count("partitions", topic.topic.partitions_count)},
              {"replicas", read_count("replicas", topic.topic.replication_factor)},
              {"configs", read_configs},
              {"plain", read_form},
              {"records", read_records}});
  }

  void read_record(const YAML::Node& node, SeedTopic& topic) {
    services::NewRecord record{.topic = topic.topic.name};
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

  void read_subjects(const YAML::Node& node) {
    read_names(node, "schemas", [this](const std::string& subject, const YAML::Node& versions) {
      if (!versions.IsSequence()) return read_schema(subject, versions);
      for (const YAML::Node& version : versions) read_schema(subject, version);
    });
  }

  void read_schema(const std::string& subject, const YAML::Node& node) {
    serde::Source source;
    const auto read_type = [&](const YAML::Node& type) {
      const auto format = serde::format_named(upper_case(type.IsScalar() ? type.Scalar() : ""));
      if (!format) return fail(type.Mark(), "type must be avro, protobuf or json");
      source.format = *format;
    };
    const auto read_file = [&](const YAML::Node& name) {
      const auto text =
          read_file_text(std::filesystem::path(file_).parent_path() / not_binary(name).as<std::string>(),
                         FileKind::kAny, serde::kMaxSchemaBytes);
      if (!text) fail(name.Mark(), text.error());
      source.text = text.value_or("unread");
    };
    const auto read_references = [&](const YAML::Node& references) {
      read_names(references, "references", [&](const std::string& name, const YAML::Node& other) {
        source.references.push_back({name, not_binary(other).as<std::string>()});
      });
    };
    read_map(node, subject,
             {{"type", read_type},
              {"schema",
               [&](const YAML::Node& text) { source.text = as_text(bytes_in(text).value_or(Buffer())); }},
              {"file", read_file},
              {"references", read_references}});
    if (node.IsMap() && node["schema"] && node["file"])
      fail(node.Mark(), concat(subject, " has both schema and file"));
    if (node.IsMap() && source.text.empty()) fail(node.Mark(), concat(subject, " needs schema or file"));
    seed_.schemas.emplace_back(subject, std::move(source));
  }

  void read_groups(const YAML::Node& node) {
    read_names(node, "groups", [this](const std::string& id, const YAML::Node& topics) {
      const auto [place, is_new] = group_places_.try_emplace(id, seed_.groups.size());
      if (is_new) seed_.groups.push_back({.id = id});
      SeedGroup& group = seed_.groups[place->second];
      read_names(topics, id, [&](const std::string& topic, const YAML::Node& offsets) {
        if (!offsets.IsMap()) return add_offset(std::nullopt, offsets, group.topics[topic]);
        for (const auto& entry : offsets)
          if (const auto partition = read_number<std::int32_t>(entry.first, "a partition", 0))
            add_offset(partition, entry.second, group.topics[topic]);
      });
    });
  }

  void add_offset(std::optional<std::int32_t> partition, const YAML::Node& node,
                  std::vector<SeedOffset>& all) {
    const std::int64_t offset = read_offset(node);
    const auto contradicts = [&](const SeedOffset& other) {
      return (!partition || !other.partition || partition == other.partition) && offset != other.offset;
    };
    if (std::ranges::any_of(all, contradicts)) fail(node.Mark(), "a partition has two different offsets");
    all.push_back({partition, offset});
  }

  std::int64_t read_offset(const YAML::Node& node) {
    const std::string text = node.IsScalar() ? node.Scalar() : std::string();
    if (text == "earliest") return SeedOffset::kEarliest;
    if (text == "latest") return SeedOffset::kLatest;
    if (const auto offset = parse_number<std::int64_t>(text); offset && *offset >= 0) return *offset;
    fail(node.Mark(), "an offset must be earliest, latest or a number from 0 on");
    return 0;
  }

  std::string file_;
  Seed seed_;
  std::map<std::string, std::size_t> topic_places_, group_places_;  // in `seed_`, by name
  std::string errors_;
};

bool is_seed_name(const std::filesystem::path& path) {
  const std::string end = path.extension();
  return end == ".yaml" || end == ".yml" || end == ".json";
}

Result<std::vector<std::string>, std::string> files_of(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::vector{path};
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(path, error))
    if (is_seed_name(entry.path())) files.push_back(entry.path());
  if (error) return unexpected(concat("cannot read ", path, ": ", error.message()));
  // Docker makes an empty folder for a mount whose file is missing.
  if (files.empty() && is_seed_name(path))
    return unexpected(concat(path,
                             " is a folder without seed files. Docker creates one if the file to mount is "
                             "missing, so check the mount's source"));
  std::ranges::sort(files);
  return files;
}

}  // namespace

Result<Seed, std::string> parse_seed(const std::string& text, const std::string& file) {
  SeedParser parser;
  parser.parse(text, file);
  return parser.take();
}

Result<Seed, std::string> read_seed(const std::string& path) {
  const auto files = files_of(path);
  if (!files) return unexpected(files.error());
  SeedParser parser;
  for (const std::string& file : *files) {
    const auto text = read_file_text(file, FileKind::kAny, kMaxSeedBytes);
    if (!text) return unexpected(text.error());
    parser.parse(*text, file);
  }
  return parser.take();
}

Result<Seed, std::string> seed_of_environment() {
  const char* const path = std::getenv("BARNABAS_SEED");
  if (path == nullptr || *path == '\0') return Seed();
  auto seed = read_seed(path);
  if (!seed) return unexpected(concat("BARNABAS_SEED: ", seed.error()));
  return seed;
}

}  // namespace barnabas::node
