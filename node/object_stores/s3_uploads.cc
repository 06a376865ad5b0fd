#include "node/object_stores/s3_uploads.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/encoding/base64.h"
#include "common/encoding/hex.h"
#include "common/hashing/crc32c.h"
#include "common/hashing/digest.h"
#include "common/logging.h"
#include "common/strings/letter_case.h"

namespace barnabas::node {
namespace {

const Logger s3_uploads_logger("node.ObjectStore");

}  // namespace

Result<security::aws::RequestToSign, std::string> S3Uploads::request_for(const std::string& path,
                                                                         const http::Transfer& body) const {
  security::aws::RequestToSign request{.method = "PUT", .path = path, .headers = bucket_.upload_headers};
  const bool has_crc = needs_crc_;
  std::uint32_t crc = 0;
  std::int64_t at = 0;
  Buffer piece;
  request.payload_hash = security::aws::payload_hash([&] {
    piece.resize(static_cast<std::size_t>(std::min<std::int64_t>(body.source_bytes - at, 128 << 10)));
    if (piece.empty() || requests_.is_cancelled() || !body.source(at, piece)) return ByteView();
    at += std::ssize(piece);
    if (has_crc) crc = crc32c(piece, crc);
    return ByteView(piece);
  });
  if (at < body.source_bytes) return unexpected(std::string("the request was cancelled"));
  if (has_crc) {
    std::array<std::uint8_t, 4> bytes{};
    store_be(bytes.data(), crc);
    request.headers["x-amz-sdk-checksum-algorithm"] = "CRC32C";
    request.headers["x-amz-checksum-crc32c"] = base64_encode(bytes, Base64::kStandard);
  }
  return request;
}

S3Answer S3Uploads::put(const std::string& path, const http::Transfer& body, bool drops_version) {
  for (;;) {
    const bool had_crc = needs_crc_;
    const auto request = request_for(path, body);
    if (!request) return unexpected(request.error());
    S3Answer reply = requests_.ask(*request, body);
    if (!reply) return reply;
    if (drops_version && reply->status / 100 == 2)
      drop_version_before({path, std::string(reply->header("x-amz-version-id")), request->payload_hash});
    // Object Lock asks for Content-MD5 or another checksum. Some other servers refuse such headers.
    if (had_crc || reply->status != 400 || !lower_case(reply->body).contains("content-md5")) return reply;
    needs_crc_ = true;
  }
}

bool S3Uploads::are_verified(const std::string& path) {
  constexpr std::int64_t kProbeBytes = 1 << 20, kValidMs = 3'600'000;
  const MutexLock lock(probe_mutex_);
  if (clock_->monotonic_ms() < next_probe_ms_) return are_verified_;
  const auto zeros = [](std::int64_t, std::span<std::uint8_t> into) {
    std::ranges::fill(into, 0);
    return true;
  };
  const http::Transfer body{.source = zeros, .source_bytes = kProbeBytes};
  auto request = request_for(path, body);
  if (!request) return false;
  request->payload_hash = to_hex(sha256(as_bytes("other bytes")));
  const S3Answer reply = requests_.ask(*request, body, 1);
  if (!reply || reply->status >= 500 || reply->status == 429) return false;
  // The object does no harm if it stays.
  if (reply->status / 100 == 2) (void)requests_.ask({.method = "DELETE", .path = path});
  are_verified_ = is_checksum_refusal(*reply);
  if (std::exchange(next_probe_ms_, clock_->monotonic_ms() + kValidMs) == INT64_MIN && !are_verified_)
    s3_uploads_logger.info(bucket_.host, " does not report a wrong checksum, so each upload is read back");
  return are_verified_;
}

void S3Uploads::drop_version_before(const Version& current) {
  constexpr std::int64_t kPauseMs = 600'000;
  const MutexLock lock(version_mutex_);
  const Version former = std::exchange(last_, current);
  if (former.path != current.path || former.id.empty() || former.id == "null" || former.id == current.id ||
      former.hash == current.hash || clock_->monotonic_ms() < next_drop_ms_)
    return;
  // A server may name versions without keeping them, and would delete the current object. So it must first
  // return the former bytes.
  security::aws::RequestToSign request{.path = former.path, .query = {{"versionId", former.id}}};
  S3Answer reply = requests_.ask(request, {}, 1);
  if (reply && reply->status == 200 && to_hex(sha256(as_bytes(reply->body))) == former.hash) {
    request.method = "DELETE";
    reply = requests_.ask(request, {}, 1);
    if (reply && reply->status / 100 == 2) return;
  }
  if (std::exchange(next_drop_ms_, clock_->monotonic_ms() + kPauseMs) == INT64_MIN && reply &&
      reply->status == 403)
    s3_uploads_logger.warn(
        "The bucket keeps each version of this broker's heartbeat. Let a lifecycle rule expire them, or "
        "allow s3:GetObjectVersion and s3:DeleteObjectVersion below ",
        storage::kHeartbeatFolder);
}

}  // namespace barnabas::node
