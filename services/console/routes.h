// Serves the files of the console.
#pragma once

#include "services/http.h"

namespace barnabas::services::console {

// /console/ and the files below it. They contain no data of the cluster.
void add_routes(Router& router);

// Whether a browser asks for a page.
bool wants_page(const Request& request);
// For a request to "/" or "/console". The location is relative, so that a reverse proxy may add a prefix.
Response redirect();
// The address of the console for that of a listener; a wildcard address becomes localhost.
std::string url_of(std::string_view listener);

}  // namespace barnabas::services::console
