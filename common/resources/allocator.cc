#include "common/resources/allocator.h"

#include <malloc.h>

// From tcmalloc (gperftools/malloc_extension_c.h); null in programs without tcmalloc.
extern "C" __attribute__((weak)) void MallocExtension_ReleaseFreeMemory(void);

namespace barnabas {

void release_free_memory() {
  if (MallocExtension_ReleaseFreeMemory != nullptr) {
    MallocExtension_ReleaseFreeMemory();
  } else {
    ::malloc_trim(0);
  }
}

}  // namespace barnabas
