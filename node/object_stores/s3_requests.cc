#include "node/object_stores/s3_requests.h"

#include <algorithm>
#include <future>
#include <thread>
#include <utility>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/aws/xml.h"

namespace barnabas::node {
namespace {

namespace aws = security::aws;

constexpr std::chrono::milliseconds kBetweenS3Looks{25};  // for a cancellation
constexpr std::size_t kMaxIdleS3Connections = 64;

// A word of the server, for a message. Its other texts may repeat the request, with the session's token.
std::string s3_word(std::string_view text) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  return std::string(text.substr(0, std::min<std::size_t>(text.find_first_not_of(kLetters), 64)));
}

// Amazon's SDKs go by the code, whatever the status: KMS, for one, throttles with 400.
bool is_s3_throttling(const http::Reply& reply) {
  const std::string code = s3_code(reply);
  return reply.status == 429 || code.contains("Throttl") || code.starts_with("TooManyRequests") ||
         code == "SlowDown" || code == "RequestLimitExceeded" || code == "BandwidthLimitExceeded" ||
         code == "PriorRequestNotComplete";
}

// Waiting does not help with 501, or with the 507 of a full MinIO.
bool is_passing_s3_error(const http::Reply& reply) {
  const std::string code = s3_code(reply);
  return (reply.status >= 500 && reply.status != 501 && reply.status != 507) || reply.status == 408 ||
         is_s3_throttling(reply) || code.starts_with("RequestTimeout") || code == "OperationAborted";
}

// Zero if the server asks for no pause.
std::chrono::milliseconds wanted_s3_pause(const S3Answer& reply) {
  constexpr std::uint32_t kMostMs = 5000;
  const auto wanted = parse_number<std::uint32_t>(reply ? reply->header("x-amz-retry-after") : "");
  return std::chrono::milliseconds(std::min(wanted.value_or(0), kMostMs));
}

Result<security::Issued<aws::Keys>, std::string> find_s3_keys(const aws::Surroundings& around) {
  auto found = aws::find_keys({}, around);
  // Keys without an end may come from a file that changes.
  if (found && found->ends_at == std::chrono::steady_clock::time_point())
    found->renew_at = found->ends_at = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  return found;
}

// Amazon's token service is behind the proxy, too. The services of the machine itself have no TLS.
aws::Surroundings behind_s3_proxy(aws::Surroundings around, const std::string& proxy) {
  around.fetch = [direct = around.fetch, proxy](http::ClientRequest request) {
    if (request.url.starts_with("https:")) request.proxy = proxy;
    return direct(std::move(request));
  };
  return around;
}

// "BUCKET." or "" for a name of Amazon S3. Many other names below amazonaws.com belong to its customers.
std::optional<std::string> before_amazon_s3(const std::string& host, const std::string& region) {
  for (const std::string& service : {"s3." + region, "s3-" + region, "s3.dualstack." + region,
                                     std::string("s3-external-1"), std::string("s3")}) {
    const std::string end = concat(service, ".amazonaws.com", region.starts_with("cn-") ? ".cn" : "");
    if (host == end || host.ends_with("." + end)) return host.substr(0, host.size() - end.size());
  }
  return std::nullopt;
}

}  // namespace

std::string s3_code(const http::Reply& reply) {
  return s3_word(aws::Xml(reply.body).text("Code"));
}

bool is_checksum_refusal(const http::Reply& reply) {
  const std::string code = reply.status == 400 ? s3_code(reply) : "";
  return code == "XAmzContentSHA256Mismatch" || code == "BadDigest";
}

std::optional<std::string> trusted_redirect(const S3Bucket& bucket, std::string_view location) {
  const std::string_view scheme = bucket.uses_tls ? "https://" : "http://";
  if (!location.starts_with(scheme)) return std::nullopt;
  location.remove_prefix(scheme.size());
  std::string host = lower_case(location.substr(0, location.find_first_of("/?")));
  const std::string name = bucket.host.substr(0, bucket.host.find(':', bucket.host.find(']') + 1));
  if (host == name ||
      (host.starts_with(name + ":") && parse_number<std::uint16_t>(host.substr(name.size() + 1))))
    return host;
  const auto own = before_amazon_s3(bucket.host, bucket.region);
  if (own && own == before_amazon_s3(host, bucket.region)) return host;
  return std::nullopt;
}

S3Requests::S3Requests(const S3Bucket& bucket, const aws::Surroundings& around,
                       std::shared_ptr<security::RenewedTls> tls)
    : bucket_(bucket),
      clock_(around.clock),
      tls_(std::move(tls)),
      found_keys_(std::make_shared<security::Renewed<aws::Keys>>(
          [sources = behind_s3_proxy(around, bucket.proxy)] { return find_s3_keys(sources); })),
      connections_(kMaxIdleS3Connections) {}

std::string S3Requests::explain(const S3Answer& reply) const {
  if (!reply) return reply.error();
  const std::string code = s3_code(*reply);
  std::string text = concat(bucket_.host, bucket_.path, " answers with status ", reply->status,
                            code.empty() ? "" : ", ", code);
  std::string region = s3_word(reply->header("x-amz-bucket-region"));
  if (region.empty()) region = s3_word(aws::Xml(reply->body).text("Region"));
  if (!region.empty() && region != bucket_.region)
    text += concat("; the bucket is in the region ", region, ", but the configured one is ", bucket_.region);
  else if (reply->status / 100 == 3)
    text += "; this redirect is not followed, so check the region and the endpoint";
  else if (code == "RequestTimeTooSkewed")
    text += "; the clock of this machine differs from the server's, so set it";
  else if (code == "AccessDenied")
    text +=
        "; check the rights of the keys, including s3:ListBucket, and whether the bucket's policy needs "
        "barnabas.remote.headers";
  return text;
}

Result<aws::Keys, std::string> S3Requests::keys() {
  if (!bucket_.keys.id.empty()) return bucket_.keys;
  if (connections_.is_cancelled()) return unexpected(std::string("the request was cancelled"));
  std::promise<Result<aws::Keys, std::string>> promise;
  auto found = promise.get_future();
  found_keys_->get([promise = std::move(promise)](const auto& keys) mutable { promise.set_value(keys); });
  while (found.wait_for(kBetweenS3Looks) != std::future_status::ready)
    if (connections_.is_cancelled()) return unexpected(std::string("the request was cancelled"));
  return found.get();
}

// Many requests fail together, and the source may go on returning the expired keys.
void S3Requests::expire_keys() {
  constexpr std::int64_t kPauseMs = 5000;
  if (clock_->monotonic_ms() < next_expiry_ms_) return;
  next_expiry_ms_ = clock_->monotonic_ms() + kPauseMs;
  found_keys_->expire();
}

S3Answer S3Requests::send(aws::RequestToSign what, const std::string& host, const aws::Keys& keys,
                          http::Transfer transfer) {
  constexpr std::int64_t kSlowestLinkBytesPerMs = 64, kSlowestDiskBytesPerMs = 32'000;
  const std::int64_t bytes = transfer.source_bytes + std::ssize(transfer.into);
  // The server may write the whole object to its disk before it answers.
  transfer.most_silence = bucket_.most_silence + std::chrono::milliseconds(bytes / kSlowestDiskBytesPerMs);
  what.headers.insert(bucket_.headers.begin(), bucket_.headers.end());
  const auto headers = aws::sign_headers(what, {host, bucket_.region, "s3"}, keys, clock_->wall_ms());
  return connections_.send(
      {.url = concat(tls_ ? "https://" : "http://", host, what.path, what.query.empty() ? "" : "?",
                     aws::text_of(what.query)),
       .method = what.method,
       .headers = {headers.begin(), headers.end()},
       .timeout = 6 * bucket_.most_silence + std::chrono::milliseconds(bytes / kSlowestLinkBytesPerMs),
       .most_body_bytes = 8 << 20,
       .secure = [this](int socket, const std::string& name) { return tls_->connect(socket, name); },
       .proxy = bucket_.proxy},
      transfer);
}

// Only the host changes, so a redirect cannot name another object. Amazon forbids to remember that host.
S3Answer S3Requests::follow(const aws::RequestToSign& what, const aws::Keys& keys,
                            const http::Transfer& transfer) {
  constexpr int kMaxRedirects = 3;
  S3Answer reply = send(what, bucket_.host, keys, transfer);
  for (int count = 0; count < kMaxRedirects && reply && reply->status == 307; ++count) {
    const auto host = trusted_redirect(bucket_, reply->header("location"));
    if (!host) break;
    reply = send(what, *host, keys, transfer);
  }
  return reply;
}

S3Answer S3Requests::ask(const aws::RequestToSign& what, const http::Transfer& transfer, int attempts) {
  constexpr int kLongestPause = 4;  // 0.4 to 0.8 s
  const std::int64_t patience_ms = bucket_.most_silence.count() / 2;
  const std::int64_t begun_ms = clock_->monotonic_ms();
  for (int attempt = 1;; ++attempt) {
    const auto current = keys();
    if (!current) return unexpected(current.error());
    S3Answer reply = follow(what, *current, transfer);
    const bool is_passing = !reply || is_passing_s3_error(*reply);
    if (!is_passing) answered_ms_ = clock_->monotonic_ms();
    if (reply && reply->status < 400) return reply;
    const std::string code = reply ? s3_code(*reply) : "";
    const bool has_expired =
        bucket_.keys.id.empty() && (code == "ExpiredToken" || code == "TokenRefreshRequired" ||
                                    code == "InvalidToken" || code == "InvalidAccessKeyId");
    if (has_expired) expire_keys();
    if (!is_passing && !has_expired && !is_checksum_refusal(*reply)) return reply;
    const bool is_up = is_passing && attempts > 1 &&
                       (answered_ms_ >= begun_ms - patience_ms || (reply && is_s3_throttling(*reply)));
    const bool has_attempts = attempt < attempts, has_time = clock_->monotonic_ms() - begun_ms <= patience_ms;
    if (is_cancelled() || !(is_up ? has_attempts || has_time : has_attempts && has_time)) return reply;
    const std::uint64_t least = 1U << std::min(attempt, kLongestPause);
    const auto pause = std::max<std::chrono::milliseconds>(kBetweenS3Looks * (least + random_->below(least)),
                                                           wanted_s3_pause(reply));
    for (auto left = pause; left.count() > 0 && !is_cancelled(); left -= kBetweenS3Looks)
      std::this_thread::sleep_for(kBetweenS3Looks);
  }
}

}  // namespace barnabas::node
