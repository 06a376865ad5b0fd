// Checks the invariant `sockets_wait_for_no_sync`.
#pragma once

namespace barnabas::node::simulation {

// These concern the calling thread.
void note_serving_sockets();
void note_syncing(bool is_syncing);
// `holder` has the number of the thread that holds the awaited lock, or of its last reader. Null: the wait
// has ended. Waits with a time limit do not count.
void note_awaited_lock(const int* holder);

}  // namespace barnabas::node::simulation
