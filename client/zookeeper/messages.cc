#include "client/zookeeper/messages.h"

#include "common/strings/text.h"

namespace barnabas::client::zookeeper {
namespace {

constexpr std::int32_t kProtocolVersion = 0;

struct Refusal {
  std::int32_t code;
  Error::Kind kind;
  std::string_view meaning;
};
// KeeperException.Code
constexpr Refusal kRefusals[] = {
    {-101, Error::Kind::kNoNode, "there is no such node"},
    {-110, Error::Kind::kNodeExists, "the node exists"},
    {-103, Error::Kind::kBadVersion, "the node has changed"},
    {-111, Error::Kind::kNotEmpty, "the node has children"},
    {-102, Error::Kind::kRefused, "not allowed by the node's ACL"},
    {-115, Error::Kind::kRefused, "authentication failed"},
    {-112, Error::Kind::kRefused, "the session has expired"},
    {-119, Error::Kind::kRefused, "the server is read-only"},
    {-124, Error::Kind::kRefused, "the server wants clients to authenticate"},
};

}  // namespace

Buffer connect_request(const Session& session, std::int64_t last_transaction, std::int32_t timeout_ms) {
  JuteWriter writer;
  writer.int32(kProtocolVersion).int64(last_transaction).int32(timeout_ms).int64(session.id);
  writer.text(session.password).flag(false);  // no read-only server
  return writer.finish();
}

std::optional<ConnectResponse> read_connect_response(ByteView frame) {
  JuteReader reader(frame);
  reader.int32();
  ConnectResponse connect_response;
  connect_response.timeout_ms = reader.int32();
  connect_response.session.id = reader.int64();
  connect_response.session.password = reader.text();
  if (reader.failed()) return std::nullopt;
  return connect_response;
}

std::optional<AnswerHeader> read_answer_header(JuteReader& reader) {
  AnswerHeader header;
  header.xid = reader.int32();
  header.transaction = reader.int64();
  header.error = reader.int32();
  if (reader.failed()) return std::nullopt;
  return header;
}

std::optional<std::string> read_event(JuteReader& reader) {
  reader.int32();  // type of the change
  reader.int32();  // state of the session
  std::string path = reader.text();
  if (reader.failed()) return std::nullopt;
  return path;
}

std::optional<Node> read_node(JuteReader& reader) {
  Node node;
  node.data = reader.text();
  reader.skip(2 * sizeof(std::int64_t));  // transactions of the creation and the last change
  node.created_ms = reader.int64();
  node.modified_ms = reader.int64();
  node.version = reader.int32();
  node.children_version = reader.int32();
  reader.skip(sizeof(std::int32_t));  // version of the ACL
  node.owner = reader.int64();
  if (reader.failed()) return std::nullopt;
  return node;
}

Error server_error(std::int32_t code, std::string_view path) {
  for (const Refusal& refusal : kRefusals)
    if (refusal.code == code) return {refusal.kind, concat(path, ": ", refusal.meaning)};
  return {Error::Kind::kRefused, concat(path, ": error ", code)};
}

}  // namespace barnabas::client::zookeeper
