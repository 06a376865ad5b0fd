// An object store in a folder, which several brokers may share.
#pragma once

#include <memory>
#include <string>

#include "storage/files/file_system.h"
#include "storage/remote/object_store.h"

namespace barnabas::node {

// An object is the file ROOT/PREFIXKEY. Never creates or removes `root`. `files` outlives the store.
std::unique_ptr<storage::ObjectStore> folder_store(storage::FileSystem& files, std::string root,
                                                   std::string prefix);

// Whether the path is relative, and none of its parts is empty, "." or "..".
bool is_plain_object_path(const std::string& path);

}  // namespace barnabas::node
