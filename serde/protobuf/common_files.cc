// The files that a Protobuf schema may import without a reference.
#include "serde/protobuf/files.h"

namespace barnabas::serde::protobuf {
namespace {

struct CommonFile {
  std::string_view path;  // without ".proto"; its folder is the package
  std::string_view types;
};

// As texts, because each compiled file of libprotobuf registers itself when the program starts.
constexpr CommonFile kCommonFiles[] = {
    {"google/protobuf/any", "message Any { string type_url = 1; bytes value = 2; }"},
    {"google/protobuf/api",
     R"(import "google/protobuf/source_context.proto"; import "google/protobuf/type.proto";
       message Api { string name = 1; repeated Method methods = 2; repeated Option options = 3;
         string version = 4; SourceContext source_context = 5; repeated Mixin mixins = 6; Syntax syntax = 7; }
       message Method { string name = 1; string request_type_url = 2; bool request_streaming = 3;
         string response_type_url = 4; bool response_streaming = 5; repeated Option options = 6;
         Syntax syntax = 7; }
       message Mixin { string name = 1; string root = 2; })"},
    {"google/protobuf/duration", "message Duration { int64 seconds = 1; int32 nanos = 2; }"},
    {"google/protobuf/empty", "message Empty {}"},
    {"google/protobuf/field_mask", "message FieldMask { repeated string paths = 1; }"},
    {"google/protobuf/struct", R"(message Struct { map<string, Value> fields = 1; }
       message Value { oneof kind { NullValue null_value = 1; double number_value = 2;
         string string_value = 3; bool bool_value = 4; Struct struct_value = 5;
         ListValue list_value = 6; } }
       message ListValue { repeated Value values = 1; }
       enum NullValue { NULL_VALUE = 0; })"},
    {"google/protobuf/timestamp", "message Timestamp { int64 seconds = 1; int32 nanos = 2; }"},
    {"google/type/calendar_period",
     R"(enum CalendarPeriod { CALENDAR_PERIOD_UNSPECIFIED = 0; DAY = 1; WEEK = 2;
       FORTNIGHT = 3; MONTH = 4; QUARTER = 5; HALF = 6; YEAR = 7; })"},
    {"google/type/color", R"(import "google/protobuf/wrappers.proto";
       message Color { float red = 1; float green = 2; float blue = 3;
         google.protobuf.FloatValue alpha = 4; })"},
    {"google/type/date", "message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"},
    {"google/type/datetime", R"(import "google/protobuf/duration.proto";
       message DateTime { int32 year = 1; int32 month = 2; int32 day = 3; int32 hours = 4; int32 minutes = 5;
         int32 seconds = 6; int32 nanos = 7;
         oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; } }
       message TimeZone { string id = 1; string version = 2; })"},
    {"google/type/dayofweek", R"(enum DayOfWeek { DAY_OF_WEEK_UNSPECIFIED = 0; MONDAY = 1; TUESDAY = 2;
       WEDNESDAY = 3; THURSDAY = 4; FRIDAY = 5; SATURDAY = 6; SUNDAY = 7; })"},
    {"google/type/decimal", "message Decimal { string value = 1; }"},
    {"google/type/expr",
     "message Expr { string expression = 1; string title = 2; string description = 3; string location = 4; "
     "}"},
    {"google/type/fraction", "message Fraction { int64 numerator = 1; int64 denominator = 2; }"},
    {"google/type/interval", R"(import "google/protobuf/timestamp.proto";
       message Interval { google.protobuf.Timestamp start_time = 1;
         google.protobuf.Timestamp end_time = 2; })"},
    {"google/type/latlng", "message LatLng { double latitude = 1; double longitude = 2; }"},
    {"google/type/localized_text", "message LocalizedText { string text = 1; string language_code = 2; }"},
    {"google/type/money", "message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }"},
    {"google/type/month",
     R"(enum Month { MONTH_UNSPECIFIED = 0; JANUARY = 1; FEBRUARY = 2; MARCH = 3; APRIL = 4;
       MAY = 5; JUNE = 6; JULY = 7; AUGUST = 8; SEPTEMBER = 9; OCTOBER = 10; NOVEMBER = 11;
       DECEMBER = 12; })"},
    {"google/type/phone_number", R"(message PhoneNumber {
       message ShortCode { string region_code = 1; string number = 2; }
       oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; })"},
    {"google/type/postal_address", R"(message PostalAddress { int32 revision = 1; string region_code = 2;
       string language_code = 3; string postal_code = 4; string sorting_code = 5;
       string administrative_area = 6; string locality = 7; string sublocality = 8;
       repeated string address_lines = 9; repeated string recipients = 10; string organization = 11; })"},
    {"google/type/quaternion",
     "message Quaternion { double x = 1; double y = 2; double z = 3; double w = 4; }"},
    {"google/type/timeofday",
     "message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }"},
    {"confluent/meta", R"(import "google/protobuf/descriptor.proto";
       message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3;
         repeated Rule rules = 4; }
       message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
       extend google.protobuf.FileOptions { Meta file_meta = 1088; }
       extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
       extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
       extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
       extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; })"},
    {"confluent/type/decimal", "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"},
    {"confluent/type/variant", "message Variant { bytes metadata = 1; bytes value = 2; }"},
};

}  // namespace

std::vector<std::string> common_file_names() {
  std::vector<std::string> names;
  for (const std::string_view name : {"descriptor", "any", "source_context", "type", "wrappers"})
    names.push_back(concat("google/protobuf/", name, ".proto"));
  for (const CommonFile& common : kCommonFiles) names.push_back(concat(common.path, ".proto"));
  return names;
}

std::optional<File> common_file(const std::string& name) {
  // Python's client has Confluent's types in confluent/types.
  const std::string usual = name.starts_with("confluent/types/") ? std::string(name).erase(14, 1) : name;
  for (const CommonFile& common : kCommonFiles) {
    if (usual != concat(common.path, ".proto")) continue;
    std::string package(common.path.substr(0, common.path.rfind('/')));
    std::ranges::replace(package, '/', '.');
    return parse_text(concat(R"(syntax = "proto3"; package )", package, "; ", common.types)).value();
  }
  // descriptor, source_context, type and wrappers: libprotobuf needs them itself.
  const pb::FileDescriptor* compiled = pb::DescriptorPool::generated_pool()->FindFileByName(name);
  if (compiled == nullptr) return std::nullopt;
  File file;
  compiled->CopyTo(&file);
  return file;
}

}  // namespace barnabas::serde::protobuf
