// The messages of ZooKeeper's protocol that a session needs, and their limits.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "client/zookeeper/jute.h"
#include "common/bytes.h"

namespace barnabas::client::zookeeper {

// A server refuses requests of more than a megabyte (jute.maxbuffer). Its answers may be a little longer.
inline constexpr std::int32_t kMaxFrame = 4 << 20;
inline constexpr std::size_t kMaxData = 900'000;

enum class Operation : std::int32_t {
  kCreate = 1,
  kDelete = 2,
  kExists = 3,
  kGet = 4,
  kSet = 5,
  kChildren = 8,
  kPing = 11,
  kSasl = 102,
  kClose = -11,
};

// Numbers instead of those of a request, in answers that belong to none.
inline constexpr std::int32_t kEventXid = -1;
inline constexpr std::int32_t kPingXid = -2;

struct Error {
  enum class Kind : std::uint8_t {
    kNoNode,
    kNodeExists,
    kBadVersion,
    kNotEmpty,      // a node with children cannot be deleted
    kNotConnected,  // the request was not sent
    kDisconnected,  // the server may have done it
    kRefused,       // any other error of the server
    kMalformed,     // the answer cannot be read
  };
  Kind kind{};
  std::string message;  // names the path
};

struct Session {
  std::int64_t id = 0;  // 0: a new one
  std::string password = std::string(16, '\0');
};

struct ConnectResponse {
  std::int32_t timeout_ms = 0;  // 0 or less: the session has expired
  Session session;
};

struct AnswerHeader {
  std::int32_t xid = 0;
  std::int64_t transaction = 0;
  std::int32_t error = 0;
};

struct Node {
  std::string data;
  std::int32_t version = 0;           // of the data
  std::int64_t owner = 0;             // the session of an ephemeral node, else 0
  std::int64_t created_ms = 0;        // by the server's clock, since 1970
  std::int32_t children_version = 0;  // counts the creations and deletions of children
  std::int64_t modified_ms = 0;       // of the data, by the server's clock
};

Buffer connect_request(const Session& session, std::int64_t last_transaction, std::int32_t timeout_ms);
std::optional<ConnectResponse> read_connect_response(ByteView frame);

std::optional<AnswerHeader> read_answer_header(JuteReader& reader);
// The path of a node that has changed, from an event.
std::optional<std::string> read_event(JuteReader& reader);
std::optional<Node> read_node(JuteReader& reader);  // the answer to kGet

Error server_error(std::int32_t code, std::string_view path);

}  // namespace barnabas::client::zookeeper
