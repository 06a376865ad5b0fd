#include "node/object_stores/s3_store.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "common/strings/text.h"
#include "network/http/urls.h"
#include "node/object_stores/s3_uploads.h"
#include "security/aws/xml.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::node {
namespace {

namespace aws = security::aws;

// Whether the reply has the `wanted` bytes at `position`, or all up to the end of the object.
bool has_s3_range(const http::Reply& reply, std::int64_t position, std::size_t wanted) {
  const bool is_full = reply.received_bytes == wanted;
  // The whole object; without one of these headers, a cut looks like its end. rclone sends ranges with 200,
  // too.
  if (reply.status == 200 && reply.header("content-range").empty())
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

 public:
  S3Store(S3Bucket bucket, std::string prefix, const aws::Surroundings& around,
          std::shared_ptr<security::RenewedTls> tls)
      : bucket_(std::move(bucket)),
        prefix_(std::move(prefix)),
        requests_(bucket_, around, std::move(tls)),
        uploads_(bucket_, requests_, around.clock) {}

  Outcome<void> put(const std::string& key, std::int64_t size, storage::ObjectSource source) override {
    Outcome<void> read;
    const auto fill = [&](std::int64_t position, std::span<std::uint8_t> into) {
      if (read) read = source(position, into);
      return read.has_value();
    };
    const S3Answer reply = uploads_.put(path_of(key), {.source = fill, .source_bytes = size},
                                        key.starts_with(storage::kHeartbeatFolder));
    if (!read) return read;
    if (reply && reply->status / 100 == 2) return {};
    const bool differs = reply && is_checksum_refusal(*reply);
    return failure("write", key, requests_.explain(reply), differs ? Kind::kCorrupt : Kind::kUnavailable);
  }

  bool verifies_uploads() override { return uploads_.are_verified(path_of("barnabas-checksum-probe")); }

  Outcome<std::size_t> get(const std::string& key, std::int64_t position,
                           std::span<std::uint8_t> into) override {
    const std::size_t wanted = into.size();
    std::uint8_t spare = 0;
    if (into.empty()) into = {&spare, 1};  // HTTP has no empty range
    const std::string range = concat("bytes=", position, "-", position + std::ssize(into) - 1);
    const S3Answer reply =
        requests_.ask({.path = path_of(key), .headers = {{"range", range}}}, {.into = into});
    if (reply && reply->status == 416) return 0;  // the object ends before the range
    if (!reply || reply->status / 100 != 2)
      return failure("read", key, requests_.explain(reply),
                     is_missing(reply) ? Kind::kMissing : Kind::kUnavailable);
    if (!has_s3_range(*reply, position, into.size()))
      return failure("read", key, concat(bucket_.host, " does not answer with the range ", range));
    return std::min(wanted, reply->received_bytes);
  }

  Outcome<void> remove(const std::string& key) override {
    const S3Answer reply = requests_.ask({.method = "DELETE", .path = path_of(key)});
    if ((reply && reply->status / 100 == 2) || is_missing(reply)) return {};
    return failure("delete", key, requests_.explain(reply));
  }

  Outcome<void> list(const std::string& folder, FunctionRef<void(const std::string&)> visit) override {
    constexpr std::size_t kMaxPages = 1'000'000;
    const std::string wanted = prefix_ + folder, pattern = folder + "*";
    aws::RequestToSign request{.path = bucket_.path.empty() ? "/" : bucket_.path,
                               .query = {{"list-type", "2"}, {"prefix", wanted}}};
    for (std::set<std::size_t> tokens; tokens.size() < kMaxPages;) {
      const S3Answer reply = requests_.ask(request);
      if (!reply || reply->status != 200) return failure("list", pattern, requests_.explain(reply));
      const aws::Xml page(reply->body);
      if (!page.is_whole("ListBucketResult")) break;
      for (const std::string& key : page.texts("Key"))
        if (key.starts_with(wanted) && !key.ends_with('/')) visit(key.substr(prefix_.size()));
      if (page.text("IsTruncated") == "false") return {};
      const std::string token = page.text("NextContinuationToken");
      if (token.empty() || !tokens.insert(std::hash<std::string>()(token)).second) break;
      request.query["continuation-token"] = token;
    }
    return failure("list", pattern, concat(bucket_.host, " does not answer with a complete list"));
  }

  void cancel() override { requests_.cancel(); }

 private:
  static bool is_missing(const S3Answer& reply) {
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

  const S3Bucket bucket_;
  const std::string prefix_;
  S3Requests requests_;
  S3Uploads uploads_;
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
