#include "node/tests/one_log.h"

#include <gtest/gtest.h>

#include "node/tests/running_server.h"
#include "storage/files/posix_file_system.h"

namespace barnabas::node {

OneLog::OneLog() : files_(storage::posix_file_system()), directory_(fresh_directory()) {
  storage::LogManagerConfig config;
  config.directories = {directory_.string()};
  logs = std::make_unique<storage::LogManager>(*files_, clock, *random_, config);
  EXPECT_TRUE(logs->open_directories("test-cluster", 1));
  const auto rules = std::make_shared<storage::LogConfig>();
  EXPECT_TRUE(logs->load({rules, {}, {}, {}}));
  log = *logs->get_or_create({"t", 0}, topic_id, rules);
}

OneLog::~OneLog() {
  log.reset();
  logs.reset();
  std::filesystem::remove_all(directory_);
}

}  // namespace barnabas::node
