#include "common/resources/allocator.h"

#include <malloc.h>

#include <atomic>

#include "common/mutex.h"
#include "common/resources/memory_shares.h"

// From tcmalloc (gperftools/malloc_extension_c.h); null in programs without tcmalloc.
extern "C" __attribute__((weak)) void MallocExtension_ReleaseFreeMemory(void);
extern "C" __attribute__((weak)) int MallocExtension_SetNumericProperty(const char* property, size_t value);

namespace barnabas {
namespace {

std::atomic<bool> keeps_pages = true;

void set_property(const char* name, std::size_t value) {
  if (MallocExtension_SetNumericProperty != nullptr) MallocExtension_SetNumericProperty(name, value);
}

}  // namespace

void limit_thread_caches() {
  constexpr MemoryShare kThreadCaches{32 * shares::kMiB, 64};  // The usual size is tcmalloc's default.
  if (kThreadCaches.bytes() < kThreadCaches.usual_bytes)
    set_property("tcmalloc.max_total_thread_cache_bytes", kThreadCaches.size());
}

void set_keeps_free_pages(bool keeps) {
  if (keeps == keeps_pages) return;
  static Mutex mutex;
  const MutexLock lock(mutex);
  keeps_pages = keeps;
  set_property("tcmalloc.aggressive_memory_decommit", keeps ? 0 : 1);
}

bool keeps_free_pages() {
  return keeps_pages;
}

void release_free_memory() {
  if (MallocExtension_ReleaseFreeMemory != nullptr) {
    MallocExtension_ReleaseFreeMemory();
  } else {
    ::malloc_trim(0);
  }
}

}  // namespace barnabas
