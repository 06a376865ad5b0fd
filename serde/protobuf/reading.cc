// Parses and links Protobuf files, with libprotobuf.
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <set>

#include "common/base64.h"
#include "serde/protobuf/files.h"

namespace barnabas::serde::protobuf {
namespace {

// libprotobuf's parsers recurse without a limit.
constexpr int kMostBrackets = 64;

// Keeps the first error of the parser or of the pool.
struct FirstError final : pb::io::ErrorCollector, pb::DescriptorPool::ErrorCollector {
  using pb::DescriptorPool::ErrorCollector::AddWarning;
  using pb::io::ErrorCollector::AddWarning;

  void AddError(int line, int column, const std::string& message) override {
    keep(concat("Line ", line + 1, ", column ", column + 1, ": ", message));
  }
  void AddError(const std::string&, const std::string& element, const pb::Message*, ErrorLocation,
                const std::string& message) override {
    keep(concat(shown(element), ": ", message));
  }
  void keep(const std::string& error) {
    if (text.empty()) text = error.substr(0, 1000);
  }

  std::string text;
};

bool is_too_deep(std::string_view text) {
  FirstError ignored;
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&input, &ignored);
  // Each kind is counted alone: the value of an option may have a '>' without its '<'.
  for (int braces = 0, angles = 0; tokens.Next();) {
    const std::string& token = tokens.current().text;
    braces = std::max(0, braces + (token == "{") - (token == "}"));
    angles = std::max(0, angles + (token == "<") - (token == ">"));
    if (braces + angles > kMostBrackets) return true;
  }
  return false;
}

void move_entries_to_end(pb::DescriptorProto& message) {
  auto& nested = *message.mutable_nested_type();
  std::stable_partition(nested.pointer_begin(), nested.pointer_end(),
                        [](const pb::DescriptorProto* type) { return !type->options().map_entry(); });
  for (pb::DescriptorProto& type : nested) move_entries_to_end(type);
}

// Confluent's registry accepts more than libprotobuf, so a file that fails is repaired step by step.
class Linker {
 public:
  Linker(pb::DescriptorPool& pool, const std::vector<Referenced>& references, Origin origin)
      : pool_(pool), references_(references), origin_(origin) {}

  Result<Linked, std::string> link(File file) {
    if (auto added = add(std::move(file)); !added) return unexpected(std::move(added.error()));
    return linked_;
  }

 private:
  Result<void, std::string> add(File file) {
    begun_.insert(file.name());
    std::string missing;
    for (const std::string& name : file.dependency()) {
      if (pool_.FindFileByName(name) != nullptr) continue;
      if (begun_.contains(name)) return unexpected(concat("The file ", shown(name), " imports itself."));
      auto imported = find(name);
      if (!imported && std::ranges::count(references_, name, &Referenced::name) > 0)
        return unexpected(std::move(imported.error()));
      if (!imported) {
        missing = " " + imported.error();
        continue;
      }
      imported->set_name(name);
      if (auto added = add(std::move(*imported)); !added) return added;
    }
    if (build(file)) return {};
    // Options that nothing defines are accepted. Few options change the data.
    change_options(file, [](pb::Message&, std::vector<Option>& options) {
      std::erase_if(options, [](const Option& option) {
        const std::string name = option_name(option);
        return name != "packed" && name != "map_entry" && name != "allow_alias";
      });
    });
    import_files(file);
    if (build(file)) return {};
    add_common_files();
    import_files(file);
    if (build(file)) return {};
    linked_.has_other_names = true;
    rename_similar_fields(file);
    if (build(file)) return {};
    linked_.fault = error_ + missing;
    empty_enums(file);
    if (build(file)) return {};
    const std::string error = error_ + missing;
    if (origin_ == Origin::kStored) pool_.AllowUnknownDependencies();
    if (origin_ == Origin::kStored && build(file)) return {};
    return unexpected(error);
  }

  bool build(const File& file) {
    FirstError error;
    linked_.file = pool_.BuildFileCollectingErrors(file, &error);
    error_ = std::move(error.text);
    if (linked_.file != nullptr) built_.push_back(file.name());
    return linked_.file != nullptr;
  }

  // Replaces the imports by all files so far, which leaves out unknown ones and adds indirect ones.
  void import_files(File& file) const {
    std::set<std::string> exported;
    for (const int at : file.public_dependency())
      if (at >= 0 && at < file.dependency_size()) exported.insert(file.dependency(at));
    file.clear_dependency();
    file.clear_public_dependency();
    file.clear_weak_dependency();
    for (const std::string& name : built_) {
      if (exported.contains(name)) file.add_public_dependency(file.dependency_size());
      file.add_dependency(name);
    }
  }

  void add_common_files() {
    for (const std::string& name : common_file_names()) {
      if (std::ranges::count(references_, name, &Referenced::name) > 0 || !begun_.insert(name).second)
        continue;
      File file = common_file(name).value();
      file.set_name(name);
      if (!build(file)) begun_.erase(name);
    }
  }

  Result<File, std::string> find(const std::string& name) const {
    const auto reference = std::ranges::find(references_, name, &Referenced::name);
    auto file = reference == references_.end() ? common_file(name) : parse_base64(reference->text);
    if (file) return std::move(*file);
    if (reference == references_.end())
      return unexpected(concat("The import ", shown(name), " is not among the references."));
    auto parsed = parse_text(reference->text);
    if (!parsed) return unexpected(concat("The reference ", shown(name), " is invalid. ", parsed.error()));
    return parsed;
  }

  pb::DescriptorPool& pool_;
  const std::vector<Referenced>& references_;
  const Origin origin_;
  std::set<std::string> begun_;
  std::vector<std::string> built_;
  Linked linked_;  // the latest file
  std::string error_;
};

}  // namespace

Result<File, std::string> parse_text(std::string_view text) {
  if (is_too_deep(text))
    return unexpected(concat("The schema is nested deeper than ", kMostBrackets, " levels."));
  FirstError error;
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&input, &error);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&error);
  File file;
  if (!parser.Parse(&tokens, &file) || !error.text.empty()) return unexpected(std::move(error.text));
  file.clear_source_code_info();
  for (pb::DescriptorProto& message : *file.mutable_message_type()) move_entries_to_end(message);
  return file;
}

std::optional<File> parse_base64(std::string_view text) {
  const auto bytes = base64_decode(trim(text), Base64::kStandard);
  File file;
  if (!bytes || !file.ParseFromArray(bytes->data(), static_cast<int>(bytes->size()))) return std::nullopt;
  file.clear_source_code_info();
  // No compiler leaves them there, and their values would be parsed without a limit of depth.
  change_options(file, [](pb::Message&, std::vector<Option>& options) { options.clear(); });
  return file;
}

Result<Linked, std::string> link_file(pb::DescriptorPool& pool, File file,
                                      const std::vector<Referenced>& references, Origin origin) {
  file.set_name("default");  // as in Confluent's registry
  return Linker(pool, references, origin).link(std::move(file));
}

}  // namespace barnabas::serde::protobuf
