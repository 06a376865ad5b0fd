// Control of the linked allocator: tcmalloc in the release preset, the C library's otherwise.
#pragma once

namespace barnabas {

// Returns the allocator's free memory to the system. Takes milliseconds. Any thread.
void release_free_memory();

}  // namespace barnabas
