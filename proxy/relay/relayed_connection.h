// A client's connection and its connection to the upstream.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/error.h"
#include "common/result.h"
#include "network/connection_group.h"
#include "network/event_loop.h"
#include "network/group_member.h"
#include "network/response_slot.h"
#include "network/transport.h"
#include "protocol/messages/api_versions_response.h"
#include "proxy/address.h"
#include "proxy/relay/exchange.h"
#include "proxy/relay/frame_splitter.h"
#include "proxy/relay/relay_context.h"
#include "proxy/relay/request_relay.h"
#include "proxy/relay/response_relay.h"
#include "proxy/upstreams.h"

namespace barnabas::proxy {

// Where the connections of one listener go. Constant while the listener accepts.
struct Route {
  const RelayContext& context;
  Upstreams& upstreams;
  std::uint16_t port = 0;  // of the listener
};

// Relays bytes in both directions on its group's thread. Reads one socket only while the other one accepts
// bytes, so that a slow peer holds at most one buffer of memory, or one response that had to be collected.
class RelayedConnection final : public network::GroupMember,
                                public std::enable_shared_from_this<RelayedConnection> {
 public:
  // `route` outlives the connection's group.
  RelayedConnection(std::shared_ptr<network::ConnectionGroup> group, network::UniqueSocket socket,
                    network::ConnectionInfo info, network::Admission admission, const Route& route);

  void open() override;
  void drain() override;
  void check_timeouts(std::int64_t now_ns, bool memory_short) override;
  void close(std::string_view reason) override;

 private:
  // One of the two sockets. `outlet` sends to it, `splitter` reads from it.
  struct Side final : network::Watcher {
    Side(RelayedConnection& owner, Outlet& sends_to, FrameVisitor& visitor, std::size_t frame_bytes_max)
        : connection(owner), outlet(sends_to), splitter(visitor, frame_bytes_max) {}
    void attach(network::EventLoop& loop, int socket, std::unique_ptr<network::Transport> uses);
    void on_readable() override;
    void on_writable() override;

    RelayedConnection& connection;
    Outlet& outlet;
    FrameSplitter splitter;
    std::unique_ptr<network::Watch> watch;  // null before it is connected and after the end
    std::unique_ptr<network::Transport> transport;
    bool read_armed = false;
    bool write_armed = false;
    bool flush_wants_read = false;  // TLS is shaking hands
    bool read_wants_write = false;  // the same
    bool ended = false;             // the peer sends no more
  };

  void check_age(std::int64_t now_ns);
  void note_client();
  void read_header();
  Side& other(const Side& side) { return &side == &client_ ? server_ : client_; }
  bool may_read(const Side& side);
  bool has_memory_for_response();
  void read_from(Side& side);
  bool relay(Side& side, ByteView bytes);
  std::string count_memory(const Side& side);
  bool flush(Side& side);
  void end_lookup();
  void hold_requests(std::chrono::milliseconds delay);
  void start_throttle();
  bool watches_throttled_client() const;
  void go_on_after_flush(Side& side);
  void finish_side(Side& side);
  void pass_end_on();
  bool close_if_done();
  void leave(std::string_view reason);
  void arm_read(Side& side);
  void arm_write(Side& side);
  void end(std::string_view reason, bool is_error);

  // --- The server that the connection goes to ---
  std::int32_t broker() const;
  const security::ClientSecurity* upstream_security() const;
  void begin_upstream();
  void connect();
  void connect_next(std::string_view last_error);
  std::string check_upstream(const network::SocketAddress& address);
  void connected(int socket);
  bool avoid(const Address& server);
  void expect_answer(const Address& server);
  void stop_expecting();
  bool stands_in() const;
  void explain_end_of_upstream();

  // --- Clients that the proxy identifies ---
  void open_gate();
  void answer_login(network::ResponseOutcome outcome, bool is_late);
  void ask_versions(bool may_ask_again);
  void take_versions(Result<protocol::ApiVersionsResponse, client::Error> versions);
  void prepare_upstream();
  void log_in(const std::string& host);
  void begin_login(security::NewLogin exchange);
  void fail_login(std::string_view reason);
  void resume_client();

  const std::shared_ptr<network::ConnectionGroup> group_;
  const network::ConnectionInfo info_;
  ConnectionEnds ends_;  // as the PROXY header says, if there is one
  bool awaits_header_;   // the PROXY header has not arrived completely
  Buffer header_;        // its first bytes
  const Route& route_;
  network::Admission admission_;
  Exchange exchange_;
  RequestRelay requests_;
  ResponseRelay responses_;
  Side client_;
  Side server_;
  std::vector<Address> upstreams_;     // not tried yet, the next one last
  Address upstream_;                   // the address in use
  std::int32_t upstream_broker_ = -1;  // the broker that had it when it was connected, if known
  TimerId silence_timer_ = 0;          // gives the upstream up, unless it answers
  std::shared_ptr<const UpstreamCredentials> credentials_;  // null: not chosen, or not by the client
  bool prepares_ = false;           // the next request waits for the upstream or for the proxy's login there
  std::string farewell_;            // why the connection closes after the last answer
  bool leads_here_ = false;         // the upstream advertises an address of this proxy
  bool was_led_here_ = false;       // so the bootstrap servers were tried instead
  network::BudgetCharge held_;      // for frames that are collected
  network::BudgetCharge response_;  // instead, for the whole of a response that needs several reads
  bool waits_for_memory_ = false;
  int holds_ = 0;  // delays that have not ended
  bool open_ = false;
  std::string_view leaving_;  // why the connection takes no further requests; empty: it does
  std::int64_t opened_ns_ = 0;
  std::int64_t active_at_ns_ = 0;  // when bytes last moved
};

}  // namespace barnabas::proxy
