// Sends requests of Kafka's protocol to a server under test, one at a time.
#pragma once

#include <cstdint>
#include <memory>

#include "common/bytes.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace barnabas::node {

// One connection to 127.0.0.1. Throws Asio's exception if it is closed.
class KafkaClient {
 public:
  explicit KafkaClient(std::uint16_t port);
  ~KafkaClient();
  KafkaClient(const KafkaClient&) = delete;

  // Sends a request with its header and returns the response, starting with the correlation id.
  Buffer ask(ByteView request);

  // Sends a request in a flexible version and decodes the response.
  template <class Response, class Request>
  Response call(const Request& request, std::int16_t version) {
    protocol::Writer writer;
    writer.int16(static_cast<std::int16_t>(Request::kApiKey));
    writer.int16(version);
    writer.int32(1);
    writer.string("test", false);
    writer.unsigned_varint(0);  // tags of the header
    request.encode(writer, version);
    const Buffer answer = ask(writer.finish_buffer());
    protocol::Reader reader(ByteView(answer).subspan(5));  // correlation id and tags
    Response response;
    response.decode(reader, version);
    return response;
  }

 private:
  struct Connection;
  std::unique_ptr<Connection> connection_;
};

}  // namespace barnabas::node
