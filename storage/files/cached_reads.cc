#include "storage/files/cached_reads.h"

#include <utility>

namespace barnabas::storage {
namespace {
thread_local CachedReadsOnly* innermost = nullptr;
}

CachedReadsOnly::CachedReadsOnly() : outer_(std::exchange(innermost, this)) {}

CachedReadsOnly::~CachedReadsOnly() {
  innermost = outer_;
}

CachedReadsOnly* CachedReadsOnly::current() {
  return innermost;
}

}  // namespace barnabas::storage
