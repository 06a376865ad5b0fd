#include "storage/remote/store_identity.h"

#include <array>

#include "common/strings/text.h"
#include "storage/remote/partition_objects.h"
#include "storage/remote/whole_objects.h"

namespace barnabas::storage {
namespace {

// Each partition meets the refusal, and the samples cost many requests.
constexpr std::int64_t kRefusalKeptMs = 10'000;

}  // namespace

std::string StoreIdentity::key() const {
  return concat("barnabas-store-", cluster_.id());
}

// The content does not count, because an operator may create the object.
StoreResult<void> StoreIdentity::look() {
  std::array<std::uint8_t, 1> first{};
  const auto got = store_.get(key(), 0, first);
  if (got || got.error().kind == StoreError::Kind::kMissing) is_proven_ = got.has_value();
  if (!got) return std::unexpected(got.error());
  return {};
}

StoreResult<void> StoreIdentity::check() {
  auto found = look();
  return found || found.error().kind != StoreError::Kind::kMissing ? found : adopt();
}

StoreResult<void> StoreIdentity::adopt() {
  const MutexLock lock(mutex_);
  if (is_proven_) return {};  // by another thread meanwhile
  if (clock_.monotonic_ms() < refused_until_ms_) return unavailable(refusal_);
  const std::string name = key();
  const auto samples = cluster_.samples();
  if (!samples) return std::unexpected(samples.error());
  std::string lacking;
  for (const auto& [partition, segment] : *samples) {
    const PartitionObjects objects(store_, partition);
    const auto first = objects.records(segment, 0, 1);
    if (!first && first.error().kind == StoreError::Kind::kUnavailable) return std::unexpected(first.error());
    lacking = first || first.error().kind != StoreError::Kind::kMissing ? "" : objects.key(segment);
    if (lacking.empty()) break;
  }
  if (!lacking.empty()) {
    refused_until_ms_ = clock_.monotonic_ms() + kRefusalKeptMs;
    refusal_ =
        concat("The store is not the one with this cluster's segments: it lacks ", name, " and ", lacking,
               ". Check its URL and volume; all brokers need the same store. If the former store is "
               "lost for good, create an empty object ",
               name, " in this one");
    return unavailable(refusal_);
  }
  // A full store refuses the write, but needs deletions. The next check tries again.
  (void)put_verified(store_, name, as_bytes("This store has the segments of the cluster in this name.\n"));
  is_proven_ = true;
  return {};
}

}  // namespace barnabas::storage
