// The operations on Protobuf files. Only for the files of this folder.
//
// A file has two forms. "Written" is a FileDescriptorProto as the parser returns it: type names are as in the
// text, and options are uninterpreted. "Linked" is a FileDescriptor in a pool.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include "common/function_ref.h"
#include "schemas/formats.h"

namespace barnabas::schemas::protobuf {

namespace pb = google::protobuf;
using File = pb::FileDescriptorProto;
using Option = pb::UninterpretedOption;

// Parses a .proto text. The entry types of its maps come after the other nested types, so that they do not
// count in the path to a message.
Result<File, std::string> parse_text(std::string_view text);
// Nothing unless the text is a FileDescriptorProto in base64.
std::optional<File> parse_base64(std::string_view text);

// Adds the file and its imports to the pool.
Result<const pb::FileDescriptor*, std::string> link_file(pb::DescriptorPool& pool, File file,
                                                         const std::vector<Referenced>& references);
// A file that needs no reference, such as google/protobuf/timestamp.proto.
std::optional<File> common_file(const std::string& name);

// Calls `change` for each options message in the file, with its uninterpreted options.
void change_options(pb::Message& file, FunctionRef<void(pb::Message&, std::vector<Option>&)> change);
// "deprecated", "(confluent.field_meta).doc"
std::string option_name(const Option& option);

// The written form of a file that came in base64.
File as_written(File file, const pb::FileDescriptor& linked);
// Sorts, completes the type names, and writes all maps as map<K, V>.
File normalized(File file, const pb::FileDescriptor& linked);
std::string print_file(const File& file);

Problems file_problems(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer);

}  // namespace barnabas::schemas::protobuf
