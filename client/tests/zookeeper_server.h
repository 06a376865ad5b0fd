// A ZooKeeper server for tests: nodes in memory, sessions that end when the test says so.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "client/zookeeper/messages.h"
#include "common/clock.h"
#include "common/strings/text.h"

namespace barnabas::client::zookeeper {

// Serves on a port of 127.0.0.1, each connection on a thread of its own. Any thread may call.
class TestServer {
 public:
  struct Entry {
    std::string data;
    std::int32_t version = 0;
    std::int64_t owner = 0;
    std::int64_t created_ms = 0;
  };

  explicit TestServer(std::uint16_t port = 0) {
    listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
    const int on = 1;
    ::setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    socklen_t size = sizeof address;
    if (::bind(listener_, reinterpret_cast<sockaddr*>(&address), size) != 0 || ::listen(listener_, 16) != 0)
      throw std::runtime_error("no port for the test server");
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    port_ = ntohs(address.sin_port);
    const std::lock_guard lock(mutex_);  // accept_all() adds threads, too
    threads_.emplace_back([this] { accept_all(); });
  }
  ~TestServer() {
    {
      const std::lock_guard lock(mutex_);
      stopped_ = true;
    }
    ::shutdown(listener_, SHUT_RDWR);
    threads_.front().join();
    drop_connections();
    for (std::size_t i = 1; i < threads_.size(); ++i) threads_[i].join();
    ::close(listener_);
  }
  TestServer(const TestServer&) = delete;

  std::uint16_t port() const { return port_; }
  std::string address() const { return concat("127.0.0.1:", port_); }

  std::map<std::string, Entry> nodes() const {
    const std::lock_guard lock(mutex_);
    return nodes_;
  }
  void put(const std::string& path, const std::string& data) {
    const std::lock_guard lock(mutex_);
    nodes_[path] = {data, 0, 0, next_time_ms()};
  }
  // Replaces all nodes at once, as if the server had lost its data and another client had written these.
  void replace_nodes(const std::map<std::string, std::string>& nodes) {
    const std::lock_guard lock(mutex_);
    nodes_.clear();
    for (const auto& [path, data] : nodes) nodes_[path] = {data, 0, 0, next_time_ms()};
  }
  void drop_connections() {
    const std::lock_guard lock(mutex_);
    for (const int socket : sockets_) ::shutdown(socket, SHUT_RDWR);
  }
  // Ends all sessions and their connections.
  void expire_sessions() {
    {
      const std::lock_guard lock(mutex_);
      for (const std::int64_t session : std::exchange(sessions_, {})) delete_ephemeral(session);
    }
    drop_connections();
  }

 private:
  std::int64_t next_time_ms() { return time_ms_ = std::max(time_ms_ + 1, SystemClock().wall_ms()); }

  void accept_all() {
    while (true) {
      const int socket = ::accept(listener_, nullptr, nullptr);
      const std::lock_guard lock(mutex_);
      if (socket < 0 || stopped_) {
        if (socket >= 0) ::close(socket);
        return;
      }
      sockets_.insert(socket);
      threads_.emplace_back([this, socket] {
        serve(socket);
        const std::lock_guard serving(mutex_);
        sockets_.erase(socket);
        for (auto& [path, watchers] : watches_) watchers.erase(socket);
        ::close(socket);
      });
    }
  }

  static bool receive(int socket, Buffer& frame) {
    std::uint8_t length[4];
    if (::recv(socket, length, sizeof length, MSG_WAITALL) != sizeof length) return false;
    frame.resize(load_be<std::uint32_t>(length));
    return ::recv(socket, frame.data(), frame.size(), MSG_WAITALL) == static_cast<ssize_t>(frame.size());
  }
  static void send(int socket, const Buffer& frame) {
    JuteWriter whole;
    whole.text(as_text(frame));
    const Buffer bytes = whole.finish();
    (void)::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }

  void serve(int socket) {
    Buffer frame;
    if (!receive(socket, frame)) return;
    JuteReader greeting(frame);
    greeting.skip(4);
    const std::int64_t seen = greeting.int64();
    const std::int32_t timeout = greeting.int32();
    std::int64_t session = greeting.int64();
    {
      const std::lock_guard lock(mutex_);
      if (seen > transaction_) return;  // as ZooKeeper does: this server may be behind the others
      const bool is_known = session == 0 || sessions_.contains(session);
      if (session == 0) sessions_.insert(session = ++last_session_);
      JuteWriter connect_response;
      connect_response.int32(0).int32(is_known ? timeout : 0).int64(is_known ? session : 0);
      send(socket, connect_response.text(std::string(16, 'p')).flag(false).finish());
      if (!is_known) return;
    }
    while (receive(socket, frame)) {
      const std::lock_guard lock(mutex_);
      JuteReader reader(frame);
      const std::int32_t xid = reader.int32();
      const auto operation = static_cast<Operation>(reader.int32());
      JuteWriter rest;
      const std::int32_t error = handle(operation, reader, rest, session, socket);
      JuteWriter answer;
      Buffer bytes = answer.int32(xid).int64(++transaction_).int32(error).finish();
      const Buffer more = rest.finish();
      if (error == 0) bytes.insert(bytes.end(), more.begin(), more.end());
      send(socket, bytes);
      if (operation == Operation::kClose) return;
    }
  }

  std::int32_t handle(Operation operation, JuteReader& reader, JuteWriter& rest, std::int64_t session,
                      int socket) {
    constexpr std::int32_t kNoNode = -101;
    if (operation == Operation::kPing) return 0;
    if (operation == Operation::kClose) {
      sessions_.erase(session);
      delete_ephemeral(session);
      return 0;
    }
    const std::string path = reader.text();
    const auto found = nodes_.find(path);
    if (operation == Operation::kCreate) {
      const std::string data = reader.text();
      reader.skip(8);
      reader.text();
      reader.text();
      if (found != nodes_.end()) return -110;
      const std::string parent = path.substr(0, path.rfind('/'));
      if (!parent.empty() && !nodes_.contains(parent)) return kNoNode;
      nodes_[path] = {data, 0, reader.int32() == 1 ? session : 0, next_time_ms()};
      rest.text(path);
      return 0;
    }
    if (found == nodes_.end()) return kNoNode;
    Entry& node = found->second;
    switch (operation) {
      case Operation::kGet:
        if (reader.flag()) watches_[path].insert(socket);
        rest.text(node.data);
        write_state(rest, node);
        return 0;
      case Operation::kSet: {
        const std::string data = reader.text();
        const std::int32_t version = reader.int32();
        if (version != -1 && version != node.version) return -103;
        node.data = data;
        ++node.version;
        write_state(rest, node);
        tell_watchers(path);
        return 0;
      }
      case Operation::kExists:
        write_state(rest, node);
        return 0;
      case Operation::kDelete: {
        const std::int32_t version = reader.int32();
        if (version != -1 && version != node.version) return -103;
        if (!children_of(path).empty()) return -111;
        nodes_.erase(found);
        tell_watchers(path);
        return 0;
      }
      default: {
        const std::vector<std::string> names = children_of(path);
        rest.int32(static_cast<std::int32_t>(names.size()));
        for (const std::string& name : names) rest.text(name);
        return 0;
      }
    }
  }

  std::vector<std::string> children_of(const std::string& path) const {
    std::vector<std::string> names;
    const std::string start = path + "/";
    for (auto at = nodes_.lower_bound(start); at != nodes_.end() && at->first.starts_with(start); ++at)
      if (const std::string name = at->first.substr(start.size()); !name.contains('/')) names.push_back(name);
    return names;
  }
  static void write_state(JuteWriter& rest, const Entry& node) {
    rest.int64(0).int64(0).int64(node.created_ms).int64(0);
    rest.int32(node.version).int32(0).int32(0).int64(node.owner);
    rest.int32(static_cast<std::int32_t>(node.data.size())).int32(0).int64(0);
  }
  void tell_watchers(const std::string& path) {
    constexpr std::int32_t kConnected = 3;
    for (const int socket : std::exchange(watches_[path], {})) {
      JuteWriter event;
      event.int32(kEventXid).int64(-1).int32(0).int32(3).int32(kConnected).text(path);
      send(socket, event.finish());
    }
  }
  void delete_ephemeral(std::int64_t session) {
    std::erase_if(nodes_, [session](const auto& entry) { return entry.second.owner == session; });
  }

  mutable std::mutex mutex_;
  int listener_ = -1;
  std::uint16_t port_ = 0;
  bool stopped_ = false;
  std::set<int> sockets_;
  std::set<std::int64_t> sessions_;
  std::int64_t last_session_ = 0;
  std::int64_t transaction_ = 0;
  std::int64_t time_ms_ = 0;
  std::map<std::string, Entry> nodes_;
  std::map<std::string, std::set<int>> watches_;
  std::vector<std::thread> threads_;  // the first one accepts; it alone adds others
};

}  // namespace barnabas::client::zookeeper
