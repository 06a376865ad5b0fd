#include "serde/framing.h"

#include <algorithm>

#include "common/encoding/hex.h"

namespace barnabas::serde {
namespace {

constexpr std::size_t kIdPrefixBytes = 5, kGuidPrefixBytes = 17;

}  // namespace

Buffer framed(std::int32_t id, ByteView payload) {
  Buffer bytes(kIdPrefixBytes + payload.size());
  store_be(&bytes[1], id);
  std::ranges::copy(payload, bytes.begin() + kIdPrefixBytes);
  return bytes;
}

Result<Frame, std::string> read_frame(ByteView bytes, std::optional<ByteView> header) {
  ByteView rest = header.value_or(bytes);
  const bool has_id = rest.size() >= kIdPrefixBytes && rest[0] == 0;
  if (!has_id && !(rest.size() >= kGuidPrefixBytes && rest[0] == 1))
    return unexpected(header ? "The header has no schema id." : "The data does not begin with a schema id.");
  Frame frame;
  if (has_id)
    frame.id = load_be<std::int32_t>(&rest[1]);
  else
    frame.guid = guid_text(rest.subspan(1, 16));
  rest = rest.subspan(has_id ? kIdPrefixBytes : kGuidPrefixBytes);
  frame.payload = SharedBytes::borrow(header ? bytes : rest);
  if (header && !rest.empty()) {  // the path to a Protobuf message
    Buffer whole(rest.begin(), rest.end());
    whole.insert(whole.end(), bytes.begin(), bytes.end());
    frame.payload = SharedBytes::own(std::move(whole));
  }
  return frame;
}

std::string guid_text(ByteView bytes) {
  return with_uuid_dashes(to_hex(bytes));
}

}  // namespace barnabas::serde
