// Constant tables that describe the requests and responses of brokers, for code that treats all APIs alike.
// The generator writes them beside the codec; dispatch/fields/message.h reads and changes messages with them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/api_key.h"

namespace barnabas::protocol {

class Reader;
class Writer;

// What a field identifies.
enum class Entity : std::uint8_t { kNone, kTopic, kGroup, kTransactionalId, kProducerId, kBroker };

constexpr bool is_error_code(std::string_view field) {
  return field == "error_code" || field == "partition_error_code";
}

// Describes a type within the generated messages.
struct Shape {
  enum class Kind : std::uint8_t { kNumber, kReal, kText, kId, kBytes, kRecords, kStruct, kList, kOptional };
  struct Member {
    std::string_view name;
    const Shape* shape;
    std::uint16_t offset;
    std::int16_t first_version;
    std::int16_t last_version;
    Entity entity = Entity::kNone;
  };

  Kind kind = Kind::kNumber;
  bool is_signed = false;
  bool has_text = false;    // has strings, bytes or topic ids, at any depth
  bool has_errors = false;  // has error codes, at any depth
  std::uint16_t bytes = 0;
  std::span<const Member> members = {};          // in the order of the schema
  void (*move)(void* to, void* from) = nullptr;  // without `from`, assigns the default value
  // Of lists, and of optional values, which count as lists with at most one item.
  const Shape* item = nullptr;
  std::size_t (*count)(void*) = nullptr;
  void* (*first)(void*) = nullptr;
  void (*resize)(void*, std::size_t) = nullptr;
};

// Describes a request or a response.
struct MessageShape {
  const Shape* body;
  void* (*create)();
  void (*destroy)(void*);
  bool (*decode)(void*, Reader&, std::int16_t version);
  void (*encode)(const void*, Writer&, std::int16_t version);
};

struct ApiShapes {
  MessageShape request;
  MessageShape response;
};

// Null for APIs that brokers do not serve.
const ApiShapes* shapes_of(ApiKey key);

}  // namespace barnabas::protocol
