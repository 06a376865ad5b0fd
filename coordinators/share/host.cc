#include "coordinators/share/host.h"

#include "coordinators/runtime/shard_host_impl.h"

template class barnabas::coordinators::ShardHost<barnabas::share::ShareStateShard>;
