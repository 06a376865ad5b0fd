#include "node/object_stores/open_store.h"

#include <utility>

#include "common/logging.h"
#include "common/strings/joined.h"
#include "node/object_stores/folder_store.h"
#include "node/object_stores/s3_store.h"
#include "node/object_stores/store_settings.h"

namespace barnabas::node {
namespace {

const Logger open_store_logger("node.ObjectStore");

}  // namespace

Result<std::unique_ptr<storage::ObjectStore>, std::string> open_object_store(
    const std::map<std::string, std::string>& settings, storage::FileSystem& files) {
  const auto around = security::aws::real_surroundings();
  auto read = read_store_settings(settings, files, around);
  if (!read) return unexpected(std::move(read.error()));
  if (!read->without_effect.empty())
    open_store_logger.info("These settings of Aiven's plugin have no effect: ",
                           joined(read->without_effect, ", "));
  if (!read->folder.empty()) return folder_store(files, read->folder, read->prefix);
  return s3_store(std::move(read->bucket), read->prefix, around);
}

}  // namespace barnabas::node
