// Reads the messages in the records of Kafka's own logs and writes them as JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/encoding/base64.h"
#include "common/result.h"
#include "common/strings/java_number.h"
#include "common/strings/text.h"
#include "protocol/json/consumer_protocol.h"
#include "protocol/json/records.h"
#include "protocol/wire/reader.h"

namespace barnabas::client {

// Writes records as Kafka's JSON converters do.
class JsonWriter {
 public:
  // `consumers`: the members of a group are consumers, whose subscriptions and assignments are known.
  JsonWriter(std::int16_t version, bool consumers) : version_(version), consumers_(consumers) {}

  template <class T>
  void write(const T& value) {
    if constexpr (std::is_same_v<T, double>) {
      out_ += java_double(value);
    } else if constexpr (std::is_arithmetic_v<T>) {
      out_ += concat(value);
    } else if constexpr (std::is_same_v<T, std::string>) {
      write_string(value);
    } else if constexpr (std::is_same_v<T, Uuid>) {
      write_string(value.to_string());
    } else if constexpr (std::is_same_v<T, Buffer>) {
      out_ += concat("\"", base64_encode(value, Base64::kStandard), "\"");
    } else {
      write_object(value);
    }
  }
  template <class T>
  void write(const std::optional<T>& value) {
    if (value)
      write(*value);
    else
      out_ += "null";
  }
  template <class T>
    requires(!std::is_same_v<T, std::uint8_t>)
  void write(const std::vector<T>& values) {
    out_ += '[';
    for (const auto& value : values) {
      if (&value != &values.front()) out_ += ',';
      write(value);
    }
    out_ += ']';
  }

  const std::string& text() const { return out_; }

 private:
  void write_string(std::string_view text);

  template <class Struct>
  void write_object(const Struct& value) {
    out_ += '{';
    protocol::JsonFields<Struct>::visit(value, version_, [this](std::string_view name, const auto& member) {
      if (out_.back() != '{') out_ += ',';
      out_ += concat("\"", name, "\":");
      if constexpr (std::is_same_v<Struct, protocol::GroupMetadataValue::MemberMetadata>)
        if (write_consumer(name, member)) return;
      write(member);
    });
    out_ += '}';
  }

  // Writes the subscription or the assignment of a consumer instead of its bytes. False for other fields.
  bool write_consumer(std::string_view name, const auto& member) {
    if constexpr (std::is_same_v<decltype(member), const Buffer&>) {
      if (consumers_ && name == "subscription")
        return write_embedded<protocol::ConsumerProtocolSubscription>(member);
      if (consumers_ && name == "assignment")
        return write_embedded<protocol::ConsumerProtocolAssignment>(member);
    }
    return false;
  }

  template <class Message>
  bool write_embedded(const Buffer& bytes) {
    protocol::Reader reader{ByteView(bytes)};
    const std::int16_t version = reader.int16();
    Message message;
    if (reader.failed() || !message.decode(reader, version)) return false;
    JsonWriter writer(version, false);
    writer.write(message);
    out_ += writer.text();
    return true;
  }

  const std::int16_t version_;
  const bool consumers_;
  std::string out_;
};

// Reads a message of which nothing may be left.
template <class Message>
Result<Message, std::string> read_whole(protocol::Reader& reader, std::int16_t version) {
  Message message;
  if (reader.failed() || !message.decode(reader, version))
    return unexpected(concat("Cannot read ", Message::kName, " with version ", version));
  if (reader.remaining() > 0)
    return unexpected(concat("There are bytes after ", Message::kName, " with version ", version));
  return message;
}

// The same as JSON. With `opens_consumers`, the subscriptions and assignments of a classic group are JSON
// instead of Base64.
template <class Message>
Result<std::string, std::string> message_json(protocol::Reader& reader, std::int16_t version,
                                              bool opens_consumers = false) {
  const auto message = read_whole<Message>(reader, version);
  if (!message) return unexpected(message.error());
  bool consumers = false;
  if constexpr (std::is_same_v<Message, protocol::GroupMetadataValue>)
    consumers = opens_consumers && message->protocol_type == "consumer";
  JsonWriter writer(version, consumers);
  writer.write(*message);
  return writer.text();
}

}  // namespace barnabas::client
