// Builds the tables of protocol/fields.h at compile time. Only generated code includes this file.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/payload.h"
#include "common/uuid.h"
#include "protocol/fields.h"

namespace barnabas::protocol {

// Specialized below for lists and optional values, and by the generator for each struct.
template <class T>
struct Described;

template <class T>
void move_value(void* to, void* from) {
  T fresh{};
  *static_cast<T*>(to) = std::move(from == nullptr ? fresh : *static_cast<T*>(from));
}

template <class T>
consteval Shape shape_with(Shape::Kind kind) {
  return {.kind = kind,
          .is_signed = std::is_signed_v<T>,
          .has_text = kind == Shape::Kind::kText || kind == Shape::Kind::kBytes,
          .bytes = sizeof(T),
          .move = &move_value<T>};
}

template <class T>
consteval Shape struct_shape(std::span<const Shape::Member> members) {
  Shape shape = shape_with<T>(Shape::Kind::kStruct);
  shape.members = members;
  for (const Shape::Member& member : members) {
    shape.has_text |= member.shape->has_text || member.name == "topic_id";
    shape.has_errors |= member.shape->has_errors || is_error_code(member.name);
  }
  return shape;
}

template <class T>
consteval Shape container_shape(Shape::Kind kind) {
  Shape shape = shape_with<T>(kind);
  shape.item = &Described<typename T::value_type>::kShape;
  shape.has_text = shape.item->has_text;
  shape.has_errors = shape.item->has_errors;
  shape.count = &Described<T>::count;
  shape.first = &Described<T>::first;
  shape.resize = &Described<T>::resize;
  return shape;
}

template <class T>
struct Described {
  static_assert(std::is_integral_v<T>);
  static constexpr Shape kShape = shape_with<T>(Shape::Kind::kNumber);
};

template <class T, Shape::Kind kKind>
struct DescribedAs {
  static constexpr Shape kShape = shape_with<T>(kKind);
};
template <>
struct Described<double> : DescribedAs<double, Shape::Kind::kReal> {};
template <>
struct Described<std::string> : DescribedAs<std::string, Shape::Kind::kText> {};
template <>
struct Described<Uuid> : DescribedAs<Uuid, Shape::Kind::kId> {};
template <>
struct Described<Buffer> : DescribedAs<Buffer, Shape::Kind::kBytes> {};
template <>
struct Described<Payload> : DescribedAs<Payload, Shape::Kind::kRecords> {};

template <class Item>
struct Described<std::vector<Item>> {
  using T = std::vector<Item>;
  static std::size_t count(void* at) { return static_cast<T*>(at)->size(); }
  static void* first(void* at) { return static_cast<T*>(at)->data(); }
  static void resize(void* at, std::size_t size) { static_cast<T*>(at)->resize(size); }
  static constexpr Shape kShape = container_shape<T>(Shape::Kind::kList);
};

template <class Item>
struct Described<std::optional<Item>> {
  using T = std::optional<Item>;
  static std::size_t count(void* at) { return *static_cast<T*>(at) ? 1 : 0; }
  static void* first(void* at) { return *static_cast<T*>(at) ? &**static_cast<T*>(at) : nullptr; }
  static void resize(void* at, std::size_t size) { *static_cast<T*>(at) = size == 0 ? T() : T(Item()); }
  static constexpr Shape kShape = container_shape<T>(Shape::Kind::kOptional);
};

template <class T>
inline constexpr MessageShape kMessageShape{
    .body = &Described<T>::kShape,
    .create = []() -> void* { return new T; },
    .destroy = [](void* at) { delete static_cast<T*>(at); },
    .decode = [](void* at, Reader& in,
                 std::int16_t version) { return static_cast<T*>(at)->decode(in, version); },
    .encode = [](const void* at, Writer& out,
                 std::int16_t version) { static_cast<const T*>(at)->encode(out, version); }};

}  // namespace barnabas::protocol
