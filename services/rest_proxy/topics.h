// The routes of version 2 for brokers, topics and partitions, and for producing.
#pragma once

#include "services/rest_proxy/rest_proxy.h"

namespace barnabas::services::rest_proxy {

// `parts` outlives the router.
void add_topic_routes(Router& router, const Parts& parts);

}  // namespace barnabas::services::rest_proxy
