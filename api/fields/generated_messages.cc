// The shapes of all messages. The only file of this folder that has templates over them: it is slow to
// compile.
#include <type_traits>
#include <utility>

#include "api/fields/message.h"
#include "protocol/api_list.h"
#include "protocol/fields/apis.h"

namespace barnabas::api {
namespace {

template <class T>
const Shape& shape_of();

void add_member(Shape& shape, Shape::Member member) {
  shape.has_text |= member.shape->has_text || member.name == "topic_id";
  shape.has_errors |= member.shape->has_errors || is_error_code(member.name);
  shape.members.push_back(member);
}

template <class T>
void describe_items(Shape& shape) {
  shape.item = &shape_of<typename T::value_type>();
  shape.has_text = shape.item->has_text;
  shape.has_errors = shape.item->has_errors;
  if constexpr (protocol::kIsVector<T>) {
    shape.kind = Shape::Kind::kList;
    shape.count = [](void* at) { return static_cast<T*>(at)->size(); };
    shape.first = [](void* at) -> void* { return static_cast<T*>(at)->data(); };
    shape.resize = [](void* at, std::size_t count) { static_cast<T*>(at)->resize(count); };
  } else {
    shape.kind = Shape::Kind::kOptional;
    shape.first = [](void* at) -> void* { return *static_cast<T*>(at) ? &**static_cast<T*>(at) : nullptr; };
    shape.resize = [](void* at, std::size_t count) {
      *static_cast<T*>(at) = count == 0 ? T() : T(typename T::value_type());
    };
  }
}

template <class T>
Shape describe() {
  Shape shape{.bytes = sizeof(T)};
  shape.move = [](void* to, void* from) {
    T fresh{};
    *static_cast<T*>(to) = std::move(from == nullptr ? fresh : *static_cast<T*>(from));
  };
  if constexpr (protocol::kIsVector<T> || protocol::kIsOptional<T>) {
    describe_items<T>(shape);
  } else if constexpr (protocol::HasFields<T>) {
    shape.kind = Shape::Kind::kStruct;
    T sample;
    protocol::for_each_field(sample, [&](auto field, auto& member) {
      const auto offset = reinterpret_cast<char*>(&member) - reinterpret_cast<char*>(&sample);
      add_member(shape, {field.name, field.entity, static_cast<std::size_t>(offset),
                         &shape_of<std::remove_reference_t<decltype(member)>>()});
    });
  } else if constexpr (!std::is_integral_v<T>) {
    shape.kind = std::is_same_v<T, std::string> ? Shape::Kind::kText
                 : std::is_same_v<T, Uuid>      ? Shape::Kind::kId
                 : std::is_same_v<T, Buffer>    ? Shape::Kind::kBytes
                 : std::is_same_v<T, Payload>   ? Shape::Kind::kRecords
                                                : Shape::Kind::kReal;
    shape.has_text = shape.kind == Shape::Kind::kText || shape.kind == Shape::Kind::kBytes;
  }
  return shape;
}

template <class T>
const Shape& shape_of() {
  static const Shape kShape = describe<T>();
  return kShape;
}

template <class T>
class GeneratedMessage final : public Message {
 public:
  GeneratedMessage(std::int16_t in_version, bool request) : Message(T::kApiKey, in_version, request) {}

  bool decode(protocol::Reader& reader) override {
    return message_.decode(reader, version) && !reader.failed();
  }
  void encode(protocol::Writer& writer) const override { message_.encode(writer, version); }
  Field root() override { return {&message_, shape_of<T>()}; }

 private:
  T message_;
};

std::unique_ptr<Message> make_generated(protocol::ApiKey api, std::int16_t version, bool is_request) {
  const protocol::ApiInfo* info = protocol::find_api(static_cast<std::int16_t>(api));
  if (info == nullptr || !info->knows(version)) return nullptr;
  return protocol::with_messages(api, [&]<class Request, class Response>() -> std::unique_ptr<Message> {
    if (is_request) return std::make_unique<GeneratedMessage<Request>>(version, true);
    return std::make_unique<GeneratedMessage<Response>>(version, false);
  });
}

}  // namespace

std::unique_ptr<Message> Message::make_request(protocol::ApiKey api, std::int16_t version) {
  return make_generated(api, version, true);
}

std::unique_ptr<Message> Message::make_response(protocol::ApiKey api, std::int16_t version) {
  return make_generated(api, version, false);
}

}  // namespace barnabas::api
