// An object store in a bucket of Amazon S3 or of a compatible server.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "common/result.h"
#include "security/aws/key_source.h"
#include "storage/remote/object_store.h"

namespace barnabas::node {

struct S3Bucket {
  bool uses_tls = true;
  std::string host = {};  // as in the header Host
  std::string path = {};  // "/BUCKET", or empty if the host names the bucket
  std::string region = {};
  security::aws::Keys keys = {};               // empty: from the usual sources of AWS
  security::aws::Headers headers = {};         // of all requests
  security::aws::Headers upload_headers = {};  // S3 refuses most of these in other requests
  std::string proxy = {};                      // see http::ClientRequest
  std::chrono::milliseconds most_silence{10'000};
};

// An object's name is PREFIXKEY. Contacts no server. Trusts the certificate authorities of the system.
Result<std::unique_ptr<storage::ObjectStore>, std::string> s3_store(
    S3Bucket bucket, std::string prefix, const security::aws::Surroundings& around);

}  // namespace barnabas::node
