#include "network/http/session.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <charconv>
#include <optional>

#include "common/logging.h"
#include "common/monitoring/metrics.h"
#include "common/strings/text.h"
#include "network/http/admission.h"
#include "network/http/stream.h"

namespace barnabas::http {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace wire = beast::http;
using asio::ip::tcp;
using beast::error_code;

namespace {

const Logger session_logger("admin.Server");

constexpr std::size_t kLoggedHostBytes = 260;
// How long input is still read after the last response. If the connection closed while the client was
// sending, the client could lose the response.
constexpr std::chrono::seconds kFarewell(1);
constexpr std::size_t kFarewellBytes = 32 * 1024;  // per read
// Smaller bodies and responses are not counted: the connection limit bounds their memory.
constexpr std::size_t kSmallBytes = 64 * 1024;
// Counted for a streamed list, which keeps its items until they are sent.
constexpr std::size_t kStreamedListBytes = 4 * 1024 * 1024;

std::string_view view(beast::string_view text) {
  return {text.data(), text.size()};
}

// IPv4 addresses as such, also on a listener with IPv6.
std::string address_text(const asio::ip::address& address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string();
  return address.to_string();
}

bool takes_body(wire::verb method) {
  return method != wire::verb::get && method != wire::verb::head && method != wire::verb::options &&
         method != wire::verb::delete_;
}

std::string chunk_of(std::string_view bytes) {
  if (bytes.empty()) return {};  // an empty chunk would end the body
  char digits[16];
  const char* const end = std::to_chars(digits, digits + sizeof digits, bytes.size(), 16).ptr;
  return concat(std::string_view(digits, end), "\r\n", bytes, "\r\n");
}

// A reverse proxy on this machine connects from a loopback address for callers on any machine.
constexpr const char* kHeadersOfProxies[] = {
    "Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP"};

}  // namespace

// One connection, one request at a time. Runs on the server's thread; its pending operations keep it alive.
class HttpSession final : public Session, public std::enable_shared_from_this<HttpSession> {
 public:
  HttpSession(std::shared_ptr<SessionCore> core, tcp::socket socket, ssl_ctx_st* tls, bool listener_is_local)
      : core_(std::move(core)),
        listener_is_local_(listener_is_local),
        stream_(std::move(socket), tls),
        answer_timer_(stream_.get_executor()),
        place_(core_->sessions().insert(core_->sessions().end(), this)) {
    error_code error;
    const auto peer = tcp_stream().socket().remote_endpoint(error);
    if (!error) address_ = address_text(peer.address());
    calls_itself_ = !error && peer.address() == tcp_stream().socket().local_endpoint(error).address();
    tcp_stream().socket().set_option(tcp::no_delay(true), error);
  }
  ~HttpSession() override {
    leave();
    core_->release(held_bytes_);
  }

  bool waits_for_answer() const override { return waiting_ || is_tail_; }
  bool is_tail() const override { return is_tail_; }
  void close() override {
    leave();
    waiting_ = false;
    answer_timer_.cancel();
    tcp_stream().close();
  }

  // Shakes hands, if the stream is encrypted, and serves the connection.
  void open() {
    if (!stream_.is_encrypted()) return start();
    tcp_stream().expires_after(core_->options().request_timeout);
    stream_.shake_hands([self = shared_from_this()](error_code error, std::size_t) {
      if (error) return self->close();
      self->start();
    });
  }

  // Waits for the first byte of the next request.
  void start() {
    waits_from_now();
    if (buffer_.size() > 0) return read_head();
    tcp_stream().expires_after(core_->options().idle_timeout);
    stream_.async_read_some(buffer_.prepare(4096),
                            [self = shared_from_this()](error_code error, std::size_t bytes) {
                              if (error) return self->close();
                              self->buffer_.commit(bytes);
                              self->read_head();
                            });
  }

 private:
  beast::tcp_stream& tcp_stream() { return stream_.tcp(); }
  void waits_from_now() {
    auto& sessions = core_->sessions();
    if (place_ != sessions.end()) sessions.splice(sessions.end(), sessions, place_);
  }
  void leave() {
    auto& sessions = core_->sessions();
    if (place_ != sessions.end()) sessions.erase(std::exchange(place_, sessions.end()));
  }
  // Replaces the session's previous reservation.
  bool hold(std::size_t bytes) {
    core_->release(std::exchange(held_bytes_, 0));
    if (bytes <= kSmallBytes) return true;
    if (!core_->hold(bytes)) return false;
    held_bytes_ = bytes;
    return true;
  }

  void read_head() {
    waits_from_now();
    parser_.emplace();
    parser_->header_limit(static_cast<std::uint32_t>(core_->options().header_bytes_max));
    parser_->body_limit(core_->options().body_bytes_max);
    tcp_stream().expires_after(core_->options().request_timeout);
    wire::async_read_header(stream_, buffer_, *parser_,
                            [self = shared_from_this()](error_code error, std::size_t) {
                              if (error) return self->refuse(error);
                              self->check_head();
                            });
  }

  void check_head() {
    const auto& head = parser_->get();
    keep_alive_ = head.keep_alive();
    takes_chunks_ = head.version() >= 11;
    is_head_ = head.method() == wire::verb::head;
    changes_ = changes_something(view(head.method_string()));
    const std::string_view target = view(head.target());
    const auto header = [&head](wire::field name) { return std::string(view(head[name])); };
    const std::string method(view(head.method_string()));
    const bool is_forwarded =
        std::ranges::any_of(kHeadersOfProxies, [&head](const char* name) { return head.count(name) > 0; });
    const auto match = core_->router().match(method, path_of(target));
    head_ = {.method = method,
             .audience = match.audience,
             .host = header(wire::field::host),
             .origin = header(wire::field::origin),
             .authorization = header(wire::field::authorization),
             .content_type = header(wire::field::content_type),
             .has_body = !parser_->is_done(),
             .peer_is_local = is_loopback_address(address_) && !is_forwarded,
             .has_query = target.contains('?'),
             .is_encrypted = stream_.is_encrypted(),
             .listener_is_local = listener_is_local_,
             .user_agent = header(wire::field::user_agent),
             .has_headers_of_page =
                 head.count(wire::field::accept_language) > 0 && head.count("Sec-Fetch-Mode") == 0,
             .peer = is_forwarded ? "" : address_,
             .peer_is_self = calls_itself_ && !is_forwarded,
             .is_scrape = match.route != nullptr && match.route->content_type == MetricsWriter::kContentType};
    const Gate gate = core_->gate()(head_);
    if (auto refusal = gate.check(head_)) {
      if (gate.refuses_host(head_) && core_->may_log_refusal())
        session_logger.warn("A request from ", address_, " is refused, because the host '",
                            head_.host.substr(0, kLoggedHostBytes), "' is not allowed. ",
                            gate.access().hosts_hint);
      return refuse_head(std::move(*refusal));
    }
    is_read_only_ = gate.access().is_read_only;
    hides_names_ = gate.hides_names(head_);
    user_ = {};
    if (!gate.needs_user(head_)) return accept_head();
    tcp_stream().expires_never();
    gate.access().check_user(head_.authorization, wait_for<Result<User, Response>>(
                                                      [](HttpSession& self, Result<User, Response> user) {
                                                        self.take_user(std::move(user));
                                                      }));
  }

  void take_user(Result<User, Response> user) {
    // A page with a login form of its own sends this header. Browsers open their dialog only for "Basic".
    if (!user && parser_->get().count("X-Requested-With") > 0)
      for (auto& [name, value] : user.error().headers)
        if (name == "WWW-Authenticate" && value.starts_with("Basic")) value.insert(0, "X-");
    if (!user) return refuse_head(std::move(user.error()));
    user_ = std::move(*user);
    tcp_stream().expires_after(core_->options().request_timeout);
    accept_head();
  }

  void refuse_head(Response refusal) {
    // The body is not read, so the connection must close.
    keep_alive_ = parser_->is_done() && keep_alive_;
    write(std::move(refusal));
  }

  void accept_head() {
    if (auto refusal = check_body(parser_->get().method())) return refuse_head(std::move(*refusal));
    if (beast::iequals(parser_->get()[wire::field::expect], "100-continue")) return write_continue();
    read_body();
  }

  std::optional<Response> check_body(wire::verb method) {
    const std::uint64_t length =
        parser_->chunked() ? core_->options().body_bytes_max : parser_->content_length().value_or(0);
    if (length > 0 && !takes_body(method) && !core_->options().foreign_api)
      return error_response(400, concat("A ", view(wire::to_string(method)), " request has no body."));
    if (!hold(length)) return overloaded();
    return std::nullopt;
  }
  static Response overloaded() {
    return error_response(503, 50003, "Too many large requests and answers are under way. Try again.");
  }

  void write_continue() {
    const auto go_on = std::make_shared<wire::response<wire::empty_body>>(wire::status::continue_, 11);
    wire::async_write(stream_, *go_on, [self = shared_from_this(), go_on](error_code error, std::size_t) {
      if (error) return self->close();
      self->read_body();
    });
  }

  void read_body() {
    wire::async_read(stream_, buffer_, *parser_, [self = shared_from_this()](error_code error, std::size_t) {
      if (error) return self->refuse(error);
      self->handle();
    });
  }

  // Handles parser errors. The rest of the stream cannot be parsed, so the connection closes.
  void refuse(error_code error) {
    keep_alive_ = false;
    if (error == wire::error::header_limit) return write(error_response(431, "The header is too large."));
    if (error == wire::error::body_limit) return write(error_response(413, "The body is too large."));
    // After a time-out the stream is already closed.
    if (error == beast::error::timeout || error == wire::error::end_of_stream ||
        error.category() != wire::make_error_code(wire::error::bad_method).category())
      return close();
    write(error_response(400, concat("This is not an HTTP request: ", error.message(), ".")));
  }

  std::string_view path_of(std::string_view target) const {
    std::string_view path = target.substr(0, target.find('?'));
    if (core_->options().foreign_api && path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
    return path;
  }

  void handle() {
    tcp_stream().expires_never();
    auto message = parser_->release();
    const std::string_view target = view(message.target());
    const auto header = [&message](std::string_view name) {
      return std::string(view(message[beast::string_view(name.data(), name.size())]));
    };
    const std::size_t question = target.find('?');
    core_->router().serve(
        {.method = std::string(view(message.method_string())),
         .path = std::string(path_of(target)),
         .body = std::move(message.body()),
         .base_url = concat(stream_.is_encrypted() ? "https://" : "http://", header("Host")),
         .accept = header("Accept"),
         .user = user_.principal,
         .address = address_,
         .last_event_id = header("Last-Event-ID"),
         .content_type = header("Content-Type"),
         .accept_encoding = header("Accept-Encoding"),
         .realms = user_.realms,
         .hides_names = hides_names_,
         .lapse =
             std::bind_front(&Admission::lapse, std::make_shared<Admission>(core_->gate(), head_, user_))},
        question == std::string_view::npos ? std::string_view() : target.substr(question + 1),
        Responder(wait_for<Response>(
            [](HttpSession& self, Response response) { self.write(std::move(response)); })),
        is_read_only_);
  }

  // Returns a callback for any thread, which passes its value to `next` on the server's thread. If it is not
  // called in time, the client gets 504. It may be called after the session or the whole server is destroyed.
  template <class Value>
  std::move_only_function<void(Value)> wait_for(void (*next)(HttpSession&, Value)) {
    const std::uint64_t number = ++asked_;
    waiting_ = true;
    answer_timer_.expires_after(core_->options().answer_timeout);
    answer_timer_.async_wait([self = shared_from_this(), number](error_code error) {
      if (error || !self->stop_waiting(number)) return;
      if (self->more_) return self->close();
      self->keep_alive_ = false;
      self->write(error_response(504, "The server did not answer in time."));
    });
    return [weak_core = std::weak_ptr(core_), weak = weak_from_this(), number, next](Value value) mutable {
      const auto core = weak_core.lock();
      if (!core) return;
      core->post([weak = std::move(weak), number, next, value = std::move(value)]() mutable {
        const auto self = weak.lock();
        if (!self || !self->stop_waiting(number)) return;
        self->answer_timer_.cancel();
        next(*self, std::move(value));
      });
    };
  }
  // False if the session does not wait for this answer any more.
  bool stop_waiting(std::uint64_t number) {
    if (!waiting_ || asked_ != number) return false;
    waiting_ = false;
    return true;
  }

  void write(Response response) {
    waits_from_now();
    // A 503 invites the client to try again, which must not repeat a change that was made.
    if (!hold(response.body.size() + (response.more && !response.is_endless ? kStreamedListBytes : 0)) &&
        !changes_)
      response = overloaded();
    if (response.is_endless && !core_->has_room_for_tail())
      response = error_response(
          503, 50003,
          concat("All ", core_->options().tails_max, " live tails are in use. Close one and try again."));
    if (response.is_endless || (response.more && !takes_chunks_)) keep_alive_ = false;
    response_.emplace();
    response_->version(11);
    response_->result(static_cast<unsigned>(response.status));
    response_->set(wire::field::server, "barnabas");
    response_->set(wire::field::cache_control, "no-store");
    response_->set("X-Content-Type-Options", "nosniff");
    for (const auto& [name, value] : response.headers) response_->insert(name, value);
    if (const auto& foreign = core_->options().foreign_api) allow_origin(*foreign);
    response_->keep_alive(keep_alive_);
    if (response.status != 204) {
      response_->set(wire::field::content_type, response.content_type);
      if (response.more)
        response_->chunked(takes_chunks_);
      else
        response_->content_length(response.body.size());
      if (!is_head_) response_->body() = std::move(response.body);
    }
    if (!is_head_) more_ = std::move(response.more);
    if (more_ && response.is_endless) begin_tail();
    serializer_.emplace(*response_);
    serializer_->split(is_head_ || more_);
    tcp_stream().expires_after(core_->options().answer_timeout);
    const auto done = [self = shared_from_this()](error_code error, std::size_t) {
      if (error || !self->more_) return self->written(error);
      self->write_part({std::move(self->response_->body())});
    };
    if (is_head_ || more_) return wire::async_write_header(stream_, *serializer_, done);
    wire::async_write(stream_, *serializer_, done);
  }

  void allow_origin(const CrossOrigin& allowed) {
    const auto is_allowed = [this](const std::string& one) { return one == "*" || one == head_.origin; };
    if (head_.origin.empty() || std::ranges::none_of(allowed.origins, is_allowed)) return;
    response_->set(wire::field::access_control_allow_origin, head_.origin);
    response_->set(wire::field::access_control_allow_methods, allowed.methods);
    response_->set(wire::field::access_control_allow_headers, allowed.headers);
  }

  // The client sends nothing more, so this read ends when it leaves. That frees its place at once.
  void begin_tail() {
    is_tail_ = true;
    buffer_.clear();
    tcp_stream().expires_never();
    stream_.async_read_some(buffer_.prepare(1),
                            [self = shared_from_this()](error_code, std::size_t) { self->close(); });
  }

  // Asks for the next part only after the socket has taken this one.
  void write_part(BodyPart part) {
    waits_from_now();
    if (is_tail_ && !hold(part.bytes.size())) return close();
    part_ = takes_chunks_ ? chunk_of(part.bytes) : std::move(part.bytes);
    if (takes_chunks_ && part.then == BodyPart::Then::kEnd) part_ += "0\r\n\r\n";
    if (part.then == BodyPart::Then::kAbort) keep_alive_ = false;
    if (part_.empty()) return continue_body(part.then, part.pause);
    tcp_stream().expires_after(core_->options().answer_timeout);
    asio::async_write(
        stream_, asio::buffer(part_),
        [self = shared_from_this(), then = part.then, pause = part.pause](error_code error, std::size_t) {
          if (error) return self->close();
          self->continue_body(then, pause);
        });
  }

  void continue_body(BodyPart::Then then, std::chrono::milliseconds pause) {
    std::string().swap(part_);
    if (then != BodyPart::Then::kMore) return is_tail_ ? close() : written({});
    if (is_tail_) hold(0);
    if (pause.count() == 0) return ask_for_part();
    answer_timer_.expires_after(pause);
    answer_timer_.async_wait([self = shared_from_this()](error_code error) {
      if (!error) self->ask_for_part();
    });
  }

  void ask_for_part() {
    if (!tcp_stream().socket().is_open()) return;
    more_(wait_for<BodyPart>([](HttpSession& self, BodyPart part) { self.write_part(std::move(part)); }));
  }

  void written(error_code error) {
    more_ = nullptr;
    serializer_.reset();
    response_.reset();
    is_head_ = false;
    hold(0);
    if (error) return close();
    if (keep_alive_) return start();
    tcp_stream().socket().shutdown(tcp::socket::shutdown_send, error);
    tcp_stream().expires_after(kFarewell);
    drop_input();
  }

  // Reads and drops input until the peer closes or kFarewell is over.
  void drop_input() {
    buffer_.clear();
    stream_.async_read_some(buffer_.prepare(kFarewellBytes),
                            [self = shared_from_this()](error_code error, std::size_t) {
                              if (error) return self->close();
                              self->drop_input();
                            });
  }

  const std::shared_ptr<SessionCore> core_;
  const bool listener_is_local_;
  bool calls_itself_ = false;  // both ends of the connection have the same address
  bool hides_names_ = false;   // from the current request
  Stream stream_;
  asio::steady_timer answer_timer_;
  std::list<Session*>::iterator place_;  // end() once the connection is closed
  std::size_t held_bytes_ = 0;
  beast::flat_buffer buffer_{64 * 1024};
  std::optional<wire::request_parser<wire::string_body>> parser_;
  std::optional<wire::response<wire::string_body>> response_;
  std::optional<wire::response_serializer<wire::string_body>> serializer_;
  std::function<void(PartSink)> more_;  // set while a body is streamed
  std::string part_;                    // that is being written
  std::string address_;                 // of the client
  RequestHead head_;                    // of the current request
  User user_;                           // likewise
  bool is_read_only_ = false;           // likewise
  bool keep_alive_ = false;
  bool takes_chunks_ = true;  // false for HTTP/1.0, where a streamed body ends with the connection
  bool is_head_ = false;
  bool is_tail_ = false;
  bool changes_ = false;  // the current request may change something
  bool waiting_ = false;
  std::uint64_t asked_ = 0;
};

bool SessionCore::post(std::move_only_function<void()> task) {
  const MutexLock lock(mutex_);
  if (!context_) return false;
  asio::post(*context_, std::move(task));
  return true;
}

bool SessionCore::make_room() {
  const auto longest = std::find_if(sessions_.begin(), sessions_.end(),
                                    [](const Session* session) { return !session->waits_for_answer(); });
  if (longest == sessions_.end()) return false;
  (*longest)->close();
  return true;
}

bool SessionCore::has_room_for_tail() const {
  return static_cast<std::size_t>(std::ranges::count_if(sessions_, &Session::is_tail)) < options_.tails_max;
}

bool SessionCore::hold(std::size_t bytes) {
  // A single body or response may exceed the limit.
  if (held_bytes_ > 0 && held_bytes_ + bytes > options_.held_bytes_max) return false;
  held_bytes_ += bytes;
  return true;
}

void SessionCore::end() {
  std::unique_ptr<asio::io_context> ended;
  {
    const MutexLock lock(mutex_);
    ended = std::move(context_);
  }
}

void start_session(const std::shared_ptr<SessionCore>& core, tcp::socket socket, ssl_ctx_st* tls,
                   bool listener_is_local) {
  std::make_shared<HttpSession>(core, std::move(socket), tls, listener_is_local)->open();
}

}  // namespace barnabas::http
