// Names by which brokers and the restore command tell the controller about an object store.
#pragma once

#include <string_view>

namespace barnabas::controller {

// No feature of a cluster; see kMinIsrOfBroker. A broker registers with it if it has a store.
inline constexpr std::string_view kHasObjectStore = "barnabas.object.store";

// Follows the source in kRestoredTopic until the leaders may read it. So only the topic's creator can choose
// it.
inline constexpr std::string_view kSourceWaits = ":wait";

}  // namespace barnabas::controller
