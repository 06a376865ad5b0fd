// Opens the object store of tiered storage.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/result.h"
#include "storage/files/file_system.h"
#include "storage/remote/object_store.h"

namespace barnabas::node {

// `settings` has the broker's keys barnabas.remote.*, rsm.config.* and remote.log.storage.manager.class.name.
// Contacts no server. A folder must exist: a missing one may be a volume that is not mounted. `files`
// outlives the store. The error names the key, and has no secret.
Result<std::unique_ptr<storage::ObjectStore>, std::string> open_object_store(
    const std::map<std::string, std::string>& settings, storage::FileSystem& files);

}  // namespace barnabas::node
