// Signs and sends the requests for a bucket of S3.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "common/random.h"
#include "network/http/connection_pool.h"
#include "node/object_stores/s3_store.h"
#include "security/tls/renewed_tls.h"

namespace barnabas::node {

using S3Answer = Result<http::Reply, std::string>;

// The code of an error, such as NoSuchKey.
std::string s3_code(const http::Reply& reply);
// Whether the server says that the body does not match its checksum.
bool is_checksum_refusal(const http::Reply& reply);
// The host of a redirect, if it may get the bucket's credentials: the same host at any port, or another name
// of the same bucket at Amazon. The scheme must stay.
std::optional<std::string> trusted_redirect(const S3Bucket& bucket, std::string_view location);

// Owned by the store. Any thread.
class S3Requests {
 public:
  // `bucket` outlives the object. `tls` is null for http:.
  S3Requests(const S3Bucket& bucket, const security::aws::Surroundings& around,
             std::shared_ptr<security::RenewedTls> tls);

  // Blocks. Renews expired keys, and repeats a request until its `attempts` or a few seconds are used up. If
  // the server throttles or has lately answered other requests, both must be used up, unless `attempts` is 1.
  S3Answer ask(const security::aws::RequestToSign& what, const http::Transfer& transfer = {},
               int attempts = 3);
  // For a message; has no secret.
  std::string explain(const S3Answer& reply) const;
  void cancel() { connections_.cancel(); }
  bool is_cancelled() const { return connections_.is_cancelled(); }

 private:
  Result<security::aws::Keys, std::string> keys();
  void expire_keys();
  S3Answer send(security::aws::RequestToSign what, const std::string& host, const security::aws::Keys& keys,
                http::Transfer transfer);
  S3Answer follow(const security::aws::RequestToSign& what, const security::aws::Keys& keys,
                  const http::Transfer& transfer);

  const S3Bucket& bucket_;
  const std::shared_ptr<const Clock> clock_;
  const std::shared_ptr<security::RenewedTls> tls_;
  const std::shared_ptr<security::Renewed<security::aws::Keys>> found_keys_;
  std::atomic<std::int64_t> next_expiry_ms_ = INT64_MIN;
  std::atomic<std::int64_t> answered_ms_ = INT64_MIN;  // the last reply that was no passing error
  const std::unique_ptr<Random> random_ = system_random();
  http::ConnectionPool connections_;
};

}  // namespace barnabas::node
