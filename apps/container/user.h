// The user of the server's process in a container.
#pragma once

#include <string>
#include <vector>

#include "common/result.h"

namespace barnabas::apps {

// A process that root has started becomes the user that owns the data, so that volumes of other images keep
// their owner. New directories belong to user 1000. Other users stay. The error is a sentence, for example if
// no directory can be written.
//
// `settings` is any text with the absolute paths of the files that the process will read; these files may
// name further ones. If the new user cannot read one, the process keeps root's access to files. Call this
// before any thread starts.
//
// `store` is the folder of the object store, if any. The new user gets it if it is empty and belongs to root.
Result<void, std::string> become_owner_of(const std::vector<std::string>& directories,
                                          const std::string& settings, const std::string& store = {});

}  // namespace barnabas::apps
