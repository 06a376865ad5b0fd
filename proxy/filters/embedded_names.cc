#include "proxy/filters/embedded_names.h"

#include <algorithm>

#include "protocol/messages/consumer_protocol_assignment.h"
#include "protocol/messages/consumer_protocol_subscription.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace barnabas::proxy {
namespace {

template <class Message>
Buffer encode(const Message& message, std::int16_t version, std::int16_t known, ByteView rest) {
  protocol::Writer writer;
  writer.int16(version);
  message.encode(writer, known);
  Buffer bytes = writer.finish().to_buffer();
  bytes.insert(bytes.end(), rest.begin(), rest.end());
  return bytes;
}

// The bytes begin with their version. Newer versions only add fields at the end, which are kept.
template <class Message, class Visit>
void change(Buffer& bytes, const Visit& visit) {
  protocol::Reader reader(ByteView{bytes});
  const std::int16_t version = reader.int16();
  const std::int16_t known = std::min(version, Message::kMaxVersion);
  Message message;
  if (version < 0 || !message.decode(reader, known)) return;
  // Other protocols have bytes of their own, which may be readable by chance.
  if (encode(message, version, known, reader.rest()) != bytes) return;
  visit(message);
  bytes = encode(message, version, known, reader.rest());
}

}  // namespace

void visit_subscription(Buffer& bytes, FunctionRef<void(std::string&)> visit) {
  change<protocol::ConsumerProtocolSubscription>(bytes, [&](protocol::ConsumerProtocolSubscription& message) {
    for (std::string& topic : message.topics) visit(topic);
    for (auto& owned : message.owned_partitions) visit(owned.topic);
  });
}

void visit_assignment(Buffer& bytes, FunctionRef<void(std::string&)> visit) {
  change<protocol::ConsumerProtocolAssignment>(bytes, [&](protocol::ConsumerProtocolAssignment& message) {
    for (auto& assigned : message.assigned_partitions) visit(assigned.topic);
  });
}

void visit_dead_letter_topics(const Field& field, FunctionRef<void(std::string&)> visit) {
  if (field.text() != nullptr || !field.shape().has_text) return;
  if (field.is(Shape::Kind::kStruct) && field["name"].view() == "errors.deadletterqueue.topic.name" &&
      !field["value"].view().empty()) {
    // Brokers ignore blanks around the value, and Apache Kafka also control characters.
    std::string& topic = *field["value"].text();
    const auto is_shown = [](unsigned char letter) { return letter > ' '; };
    topic.erase(std::find_if(topic.rbegin(), topic.rend(), is_shown).base(), topic.end());
    topic.erase(topic.begin(), std::ranges::find_if(topic, is_shown));
    if (!topic.empty()) visit(topic);
  }
  field.for_each([&](const Field& inner) { visit_dead_letter_topics(inner, visit); });
}

}  // namespace barnabas::proxy
