#include "dispatch/fields/message.h"

#include <algorithm>

#include "protocol/api_list.h"

namespace barnabas::dispatch {
namespace {

using Kind = Shape::Kind;

std::unique_ptr<Message> make_message(protocol::ApiKey api, std::int16_t version, bool is_request) {
  const protocol::ApiShapes* shapes = protocol::shapes_of(api);
  if (shapes == nullptr || !protocol::find_api(static_cast<std::int16_t>(api))->knows(version))
    return nullptr;
  return std::make_unique<Message>(api, version, is_request, is_request ? shapes->request : shapes->response);
}

template <class Number>
Number& as(void* at) {
  return *static_cast<Number*>(at);
}

}  // namespace

void* Field::value() const {
  return at_ == nullptr || shape_->kind != Kind::kOptional ? at_ : shape_->first(at_);
}

void* Field::made_value() const {
  if (at_ != nullptr && is_null()) shape_->resize(at_, 1);
  return value();
}

std::int64_t Field::number() const {
  void* at = value_of(Kind::kNumber);
  if (at == nullptr) return 0;
  if (shape().bytes == 1) return static_cast<std::int8_t>(as<unsigned char>(at));
  if (shape().bytes == 2) return shape().is_signed ? as<std::int16_t>(at) : as<std::uint16_t>(at);
  return shape().bytes == 4 ? as<std::int32_t>(at) : as<std::int64_t>(at);
}

void Field::set(std::int64_t number) const {
  void* at = value_of(Kind::kNumber);
  if (at == nullptr) return;
  if (shape().bytes == 1) as<unsigned char>(at) = static_cast<unsigned char>(number);
  if (shape().bytes == 2) as<std::int16_t>(at) = static_cast<std::int16_t>(number);
  if (shape().bytes == 4) as<std::int32_t>(at) = static_cast<std::int32_t>(number);
  if (shape().bytes == 8) as<std::int64_t>(at) = number;
}

void Field::set(std::string_view text) const {
  if (is(Kind::kText)) as<std::string>(made_value()) = text;
}

void Field::copy(const Field& from) const {
  if (from.is_null()) return set_null();
  if (from.is(Kind::kNumber)) set(from.number());
  if (from.is(Kind::kText)) set(from.view());
  if (from.id() != nullptr && id() != nullptr) *id() = *from.id();
}

void Field::reset() const {
  if (at_ != nullptr) shape().move(made_value(), nullptr);
}

void Field::set_null() const {
  if (at_ != nullptr && shape_->kind == Kind::kOptional) shape_->resize(at_, 0);
}

Field Field::operator[](std::string_view wanted) const {
  for (std::size_t index = 0, count = member_count(); index < count; ++index)
    if (shape().members[index].name == wanted) return member(index);
  return {};
}

Field Field::member(std::size_t index) const {
  const Shape::Member& found = shape().members[index];
  return {static_cast<char*>(value()) + found.offset, *found.shape, found.name, found.entity};
}

std::size_t Field::size() const {
  void* list = value_of(Kind::kList);
  return list == nullptr ? 0 : shape().count(list);
}

Field Field::item(std::size_t index) const {
  const Shape& items = *shape().item;
  return {static_cast<char*>(shape().first(value())) + index * items.bytes, items, name_, entity_};
}

Field Field::add() const {
  if (!is(Kind::kList)) return {};
  const std::size_t count = size();
  shape().resize(made_value(), count + 1);
  return item(count);
}

void Field::take(const Field& from) const {
  if (const Field added = add()) added.shape_->move(added.at_, from.at_);
}

void Field::keep_if(FunctionRef<bool(const Field&)> keep) const {
  const std::size_t count = size();
  std::size_t kept = 0;
  for (std::size_t index = 0; index < count; ++index) {
    const Field next = item(index);
    if (!keep(next)) continue;
    if (kept != index) next.shape_->move(item(kept).at_, next.at_);
    ++kept;
  }
  if (kept != count) shape().resize(value(), kept);
}

void Field::for_each(FunctionRef<void(const Field&)> visit) const {
  for (std::size_t index = 0, count = member_count(); index < count; ++index) visit(member(index));
  for (std::size_t index = 0, count = size(); index < count; ++index) visit(item(index));
}

std::unique_ptr<Message> Message::make_request(protocol::ApiKey api, std::int16_t version) {
  return make_message(api, version, true);
}

std::unique_ptr<Message> Message::make_response(protocol::ApiKey api, std::int16_t version) {
  return make_message(api, version, false);
}

Field Message::operator[](std::string_view name) {
  for (std::size_t index = 0; index < shape_.body->members.size(); ++index) {
    const Shape::Member& member = shape_.body->members[index];
    if (member.name != name) continue;
    // The default value of such a field would be mistaken for content.
    const bool has_content = member.shape->has_text || member.shape->has_errors || is_error_code(name);
    const bool is_in_version = version >= member.first_version && version <= member.last_version;
    return is_in_version || !has_content ? root().member(index) : Field();
  }
  return {};
}

void for_each_error(const Field& field, FunctionRef<void(const Field&)> visit) {
  field.for_each([&](const Field& inner) {
    if (is_error_code(inner.name())) visit(inner);
    if (inner.shape().has_errors) for_each_error(inner, visit);
  });
}

void name_throttle(Message& response, std::chrono::milliseconds time) {
  const Field throttle = response["throttle_time_ms"];
  throttle.set(std::clamp<std::int64_t>(time.count(), throttle.number(), INT32_MAX));
  response.is_changed = true;
}

}  // namespace barnabas::dispatch
