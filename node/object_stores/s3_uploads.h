// Writes the objects of a bucket, and learns what its server does with them.
#pragma once

#include <atomic>
#include <string>

#include "common/mutex.h"
#include "node/object_stores/s3_requests.h"

namespace barnabas::node {

// Owned by the store. Any thread; all calls block.
class S3Uploads {
 public:
  // The references outlive the object.
  S3Uploads(const S3Bucket& bucket, S3Requests& requests, std::shared_ptr<const Clock> clock)
      : bucket_(bucket), requests_(requests), clock_(std::move(clock)) {}

  // Reads the body twice. With `drops_version`, a versioned bucket loses the version that the last such call
  // has written to this path; the object must then be small.
  S3Answer put(const std::string& path, const http::Transfer& body, bool drops_version);
  // Whether the server refuses a body with a wrong hash. Tries that at `path`, at most once an hour.
  bool are_verified(const std::string& path);

 private:
  struct Version {
    std::string path, id, hash;
  };
  Result<security::aws::RequestToSign, std::string> request_for(const std::string& path,
                                                                const http::Transfer& body) const;
  void drop_version_before(const Version& current);

  const S3Bucket& bucket_;
  S3Requests& requests_;
  const std::shared_ptr<const Clock> clock_;
  std::atomic<bool> needs_crc_ = false;
  Mutex probe_mutex_, version_mutex_;  // held during requests
  bool are_verified_ GUARDED_BY(probe_mutex_) = false;
  std::int64_t next_probe_ms_ GUARDED_BY(probe_mutex_) = INT64_MIN;
  Version last_ GUARDED_BY(version_mutex_);
  std::int64_t next_drop_ms_ GUARDED_BY(version_mutex_) = INT64_MIN;
};

}  // namespace barnabas::node
