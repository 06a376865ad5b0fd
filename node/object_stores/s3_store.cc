#include "node/object_stores/s3_store.h"

#include <algorithm>
#include <future>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "common/random.h"
#include "common/strings/text.h"
#include "network/http/connection_pool.h"
#include "network/http/urls.h"
#include "security/aws/xml.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::node {
namespace {

namespace aws = security::aws;

// A word of the server, for a message. Its other texts may repeat the request, with the session's token.
std::string s3_word(std::string_view text) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  return std::string(text.substr(0, std::min<std::size_t>(text.find_first_not_of(kLetters), 64)));
}

std::string s3_code(const http::Reply& reply) {
  return s3_word(aws::xml_text(reply.body, "Code"));
}

bool is_passing_s3_error(const http::Reply& reply) {
  const std::string code = s3_code(reply);
  return reply.status >= 500 || reply.status == 429 || reply.status == 408 || code == "RequestTimeout" ||
         code == "XAmzContentSHA256Mismatch";
}

// Whether the reply has the `wanted` bytes at `position`, or all up to the end of the object.
bool has_s3_range(const http::Reply& reply, std::int64_t position, std::size_t wanted) {
  const bool is_full = reply.received_bytes == wanted;
  if (reply.status == 200)  // the whole object; without one of these headers, a cut looks like its end
    return position == 0 && (is_full || !reply.header("content-length").empty() ||
                             reply.header("transfer-encoding") == "chunked");
  const std::int64_t end = position + static_cast<std::int64_t>(reply.received_bytes);
  const std::string range = concat("bytes ", position, "-", end - 1, "/");
  const std::string_view given = reply.header("content-range");
  return is_full ? given.starts_with(range) : given == concat(range, end);
}

class S3Store final : public storage::ObjectStore {
  template <class T>
  using Outcome = storage::StoreResult<T>;
  using Kind = storage::StoreError::Kind;
  using Answer = Result<http::Reply, std::string>;
  using Milliseconds = std::chrono::milliseconds;
  static constexpr Milliseconds kBetweenLooks{25};  // for a cancellation

 public:
  S3Store(S3Bucket bucket, std::string prefix, const aws::Surroundings& around,
          std::shared_ptr<security::RenewedTls> tls)
      : bucket_(std::move(bucket)),
        prefix_(std::move(prefix)),
        clock_(around.clock),
        tls_(std::move(tls)),
        found_keys_(std::make_shared<security::Renewed<aws::Keys>>([around] { return find_keys(around); })) {}

  Outcome<void> put(const std::string& key, std::int64_t size, storage::ObjectSource source) override {
    Outcome<void> read;
    const auto fill = [&](std::int64_t position, std::span<std::uint8_t> into) {
      if (read) read = source(position, into);
      return read.has_value();
    };
    aws::RequestToSign request{.method = "PUT", .path = path_of(key)};
    if (!bucket_.storage_class.empty()) request.headers["x-amz-storage-class"] = bucket_.storage_class;
    request.payload_hash = aws::payload_hash([&, at = std::int64_t{0}, piece = Buffer()]() mutable {
      piece.resize(static_cast<std::size_t>(std::min<std::int64_t>(size - at, 128 << 10)));
      if (piece.empty() || connections_.is_cancelled() || !fill(at, piece)) return ByteView();
      at += std::ssize(piece);
      return ByteView(piece);
    });
    if (!read) return read;
    const Answer reply = ask(request, {.source = fill, .source_bytes = size});
    if (!read) return read;
    if (reply && reply->status / 100 == 2) return {};
    const bool differs = reply && s3_code(*reply) == "XAmzContentSHA256Mismatch";
    return failure("write", key, explain(reply), differs ? Kind::kCorrupt : Kind::kUnavailable);
  }

  Outcome<std::size_t> get(const std::string& key, std::int64_t position,
                           std::span<std::uint8_t> into) override {
    const std::size_t wanted = into.size();
    std::uint8_t spare = 0;
    if (into.empty()) into = {&spare, 1};  // HTTP has no empty range
    const std::string range = concat("bytes=", position, "-", position + std::ssize(into) - 1);
    const Answer reply = ask({.path = path_of(key), .headers = {{"range", range}}}, {.into = into});
    if (reply && reply->status == 416) return 0;  // the object ends before the range
    if (!reply || reply->status / 100 != 2)
      return failure("read", key, explain(reply), is_missing(reply) ? Kind::kMissing : Kind::kUnavailable);
    if (!has_s3_range(*reply, position, into.size()))
      return failure("read", key, concat(bucket_.host, " does not answer with the range ", range));
    return std::min(wanted, reply->received_bytes);
  }

  Outcome<void> remove(const std::string& key) override {
    const Answer reply = ask({.method = "DELETE", .path = path_of(key)});
    if ((reply && reply->status / 100 == 2) || is_missing(reply)) return {};
    return failure("delete", key, explain(reply));
  }

  Outcome<void> list(const std::string& folder, FunctionRef<void(const std::string&)> visit) override {
    constexpr std::size_t kMaxPages = 1'000'000;
    const std::string wanted = prefix_ + folder, pattern = folder + "*";
    aws::RequestToSign request{.path = bucket_.path.empty() ? "/" : bucket_.path,
                               .query = {{"list-type", "2"}, {"prefix", wanted}}};
    for (std::set<std::size_t> tokens; tokens.size() < kMaxPages;) {
      const Answer reply = ask(request);
      if (!reply || reply->status != 200) return failure("list", pattern, explain(reply));
      std::string_view rest = reply->body;
      if (!trim(rest).ends_with("</ListBucketResult>")) break;
      while (const auto key = aws::next_xml_text(rest, "Key"))
        if (key->starts_with(wanted) && !key->ends_with('/')) visit(key->substr(prefix_.size()));
      if (aws::xml_text(reply->body, "IsTruncated") == "false") return {};
      const std::string token = aws::xml_text(reply->body, "NextContinuationToken");
      if (token.empty() || !tokens.insert(std::hash<std::string>()(token)).second) break;
      request.query["continuation-token"] = token;
    }
    return failure("list", pattern, concat(bucket_.host, " does not answer with a complete list"));
  }

  void cancel() override { connections_.cancel(); }

 private:
  static Result<security::Issued<aws::Keys>, std::string> find_keys(const aws::Surroundings& around) {
    auto found = aws::find_keys({}, around);
    // Keys without an end may come from a file that changes.
    if (found && found->ends_at == std::chrono::steady_clock::time_point())
      found->renew_at = found->ends_at = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    return found;
  }

  static bool is_missing(const Answer& reply) {
    return reply && reply->status == 404 && s3_code(*reply) == "NoSuchKey";
  }

  static std::unexpected<storage::StoreError> failure(std::string_view verb, std::string_view key,
                                                      std::string_view why, Kind kind = Kind::kUnavailable) {
    return std::unexpected(storage::StoreError{kind, concat("cannot ", verb, " ", key, ": ", why)});
  }

  std::string path_of(const std::string& key) const {
    std::string path = bucket_.path + "/";
    for (const char letter : prefix_ + key) path += letter == '/' ? "/" : http::percent_encode({&letter, 1});
    return path;
  }

  std::string explain(const Answer& reply) const {
    if (!reply) return reply.error();
    const std::string code = s3_code(*reply);
    std::string text = concat(bucket_.host, bucket_.path, " answers with status ", reply->status,
                              code.empty() ? "" : ", ", code);
    std::string region = s3_word(reply->header("x-amz-bucket-region"));
    if (region.empty()) region = s3_word(aws::xml_text(reply->body, "Region"));
    if (!region.empty() && region != bucket_.region)
      text +=
          concat("; the bucket is in the region ", region, ", but the configured one is ", bucket_.region);
    else if (reply->status / 100 == 3)
      text += "; redirects are not followed, so check the region and the endpoint";
    return text;
  }

  Result<aws::Keys, std::string> keys() {
    if (!bucket_.keys.id.empty()) return bucket_.keys;
    if (connections_.is_cancelled()) return unexpected(std::string("the request was cancelled"));
    std::promise<Result<aws::Keys, std::string>> promise;
    auto found = promise.get_future();
    found_keys_->get([promise = std::move(promise)](const auto& keys) mutable { promise.set_value(keys); });
    while (found.wait_for(kBetweenLooks) != std::future_status::ready)
      if (connections_.is_cancelled()) return unexpected(std::string("the request was cancelled"));
    return found.get();
  }

  Answer ask_once(const aws::RequestToSign& what, const aws::Keys& keys, http::Transfer transfer) {
    constexpr std::int64_t kSlowestLinkBytesPerMs = 64, kSlowestDiskBytesPerMs = 32'000;
    const std::int64_t bytes = transfer.source_bytes + std::ssize(transfer.into);
    // The server may write the whole object to its disk before it answers.
    transfer.most_silence = bucket_.most_silence + Milliseconds(bytes / kSlowestDiskBytesPerMs);
    const auto headers =
        aws::sign_headers(what, {bucket_.host, bucket_.region, "s3"}, keys, clock_->wall_ms());
    return connections_.send(
        {.url = concat(tls_ ? "https://" : "http://", bucket_.host, what.path, what.query.empty() ? "" : "?",
                       aws::text_of(what.query)),
         .method = what.method,
         .headers = {headers.begin(), headers.end()},
         .timeout = 6 * bucket_.most_silence + Milliseconds(bytes / kSlowestLinkBytesPerMs),
         .most_body_bytes = 8 << 20,
         .secure = [this](int socket, const std::string& host) { return tls_->connect(socket, host); }},
        transfer);
  }

  // Repeats a request that fails quickly. After a longer failure, the caller decides.
  Answer ask(const aws::RequestToSign& what, const http::Transfer& transfer = {}) {
    constexpr int kAttempts = 3;
    const auto current = keys();
    if (!current) return unexpected(current.error());
    const auto last_start = std::chrono::steady_clock::now() + bucket_.most_silence / 2;
    for (int attempt = 1;; ++attempt) {
      Answer reply = ask_once(what, *current, transfer);
      if ((reply && !is_passing_s3_error(*reply)) || attempt == kAttempts ||
          std::chrono::steady_clock::now() > last_start)
        return reply;
      const std::uint64_t least = 1U << attempt;
      for (auto looks = least + random_->below(least); looks > 0 && !connections_.is_cancelled(); --looks)
        std::this_thread::sleep_for(kBetweenLooks);
    }
  }

  const S3Bucket bucket_;
  const std::string prefix_;
  const std::shared_ptr<const Clock> clock_;
  const std::shared_ptr<security::RenewedTls> tls_;  // null for http:
  const std::shared_ptr<security::Renewed<aws::Keys>> found_keys_;
  const std::unique_ptr<Random> random_ = system_random();
  http::ConnectionPool connections_{16};
};

}  // namespace

Result<std::unique_ptr<storage::ObjectStore>, std::string> s3_store(
    S3Bucket bucket, std::string prefix, const security::aws::Surroundings& around) {
  security::RenewedTls::Opened tls;
  if (bucket.uses_tls)
    tls = security::RenewedTls::for_client([] {
      return security::read_tls_settings([](std::string_view) { return std::optional<std::string>(); });
    });
  if (!tls) return unexpected(std::move(tls.error()));
  return std::make_unique<S3Store>(std::move(bucket), std::move(prefix), around, std::move(*tls));
}

}  // namespace barnabas::node
