// Typed messages as frames with their four-byte length. Errors are sentences for the log.
#pragma once

#include <cstdint>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "common/strings/text.h"
#include "protocol/api_list.h"
#include "protocol/header.h"
#include "protocol/messages/request_header.h"
#include "protocol/messages/response_header.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "proxy/frame_layout.h"

namespace barnabas::proxy {

// `Header` is protocol::RequestHeader or protocol::ResponseHeader. Records refer to the frame's bytes.
template <class Header, class Message>
struct Framed {
  Header header = {};
  Message message = {};
};

template <class Message>
const protocol::ApiInfo& api_of() {
  return *protocol::find_api(static_cast<std::int16_t>(Message::kApiKey));
}

template <class Header, class Message>
std::int16_t header_version(std::int16_t version) {
  if constexpr (std::is_same_v<Header, protocol::RequestHeader>) {
    return protocol::request_header_version(api_of<Message>(), version);
  } else {
    return protocol::response_header_version(api_of<Message>(), version);
  }
}

template <class Header, class Message>
Result<Framed<Header, Message>, std::string> decode_frame(ByteView frame, std::int16_t version) {
  protocol::Reader reader(frame.subspan(kFrameLengthBytes));
  Framed<Header, Message> framed;
  if (!framed.header.decode(reader, header_version<Header, Message>(version)) ||
      !framed.message.decode(reader, version))
    return unexpected(concat("malformed ", Message::kName, ", version ", version, ": ", reader.error()));
  return framed;
}

template <class Header, class Message>
Result<Buffer, std::string> encode_frame(const Header& header, const Message& message, std::int16_t version) {
  protocol::Writer writer;
  writer.int32(0);  // the length
  header.encode(writer, header_version<Header, Message>(version));
  message.encode(writer, version);
  if (writer.failed())
    return unexpected(
        concat("version ", version, " of ", Message::kName, " cannot express this: ", writer.error()));
  Buffer frame = writer.finish().to_buffer();
  store_be(frame.data(), static_cast<std::int32_t>(frame.size() - kFrameLengthBytes));
  return frame;
}

}  // namespace barnabas::proxy
