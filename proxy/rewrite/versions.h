// Which requests the proxy forwards, and which versions it offers to clients.
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/api_list.h"
#include "protocol/messages/api_versions_response.h"

namespace barnabas::proxy {

// Requests that are newer than the proxy's codec. kStrict: they are not offered. kTransparent: they are
// passed on unread, except those whose responses contain addresses.
enum class NewerRequests : std::uint8_t { kStrict, kTransparent };

// Whether a request is forwarded. Requests that only brokers and controllers send each other are not.
bool is_forwarded(std::int16_t key, std::int16_t version, NewerRequests newer);

// Removes from the upstream's response what is_forwarded() rejects, and adds the versions that are converted.
void offer_versions(protocol::ApiVersionsResponse& response, NewerRequests newer);

// Requests that change or use the upstream's own users. Clients that log in to the proxy get no access to
// them, since the brokers know them as another user.
bool is_for_logins(std::int16_t key);
// Removes these requests, and the versions of a login that the proxy does not know.
void hide_logins(protocol::ApiVersionsResponse& response);
// Whether any other broker would answer this API without an error, but about itself.
bool is_about_its_broker(std::int16_t key);

}  // namespace barnabas::proxy
