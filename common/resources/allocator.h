// Control of the linked allocator: tcmalloc in the release preset, the C library's otherwise.
#pragma once

namespace barnabas {

// Returns the allocator's free memory to the system. Takes milliseconds. Any thread.
void release_free_memory();

// Only tcmalloc has these settings. Any thread.
// Threads keep free memory, which release_free_memory() cannot return. This fits its sum to the container.
void limit_thread_caches();
// Returning each free page at once costs system calls and page faults.
void set_keeps_free_pages(bool keeps);
bool keeps_free_pages();

}  // namespace barnabas
