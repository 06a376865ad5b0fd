#include "common/resources/machine_limits.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace barnabas {
namespace {

class ControlGroups : public ::testing::Test {
 protected:
  ~ControlGroups() override { std::filesystem::remove_all(root_); }

  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text << '\n';
  }
  MachineLimits limits() const { return read_control_groups(root_); }

 private:
  const std::filesystem::path root_ = ::testing::TempDir() + "control-groups-" + std::to_string(::getpid());
};

TEST_F(ControlGroups, WithoutFilesThereAreNoLimits) {
  EXPECT_FALSE(limits().processors);
  EXPECT_FALSE(limits().memory_bytes);
}

TEST_F(ControlGroups, Version2TakesTheLowestLimitOfAGroupAndItsParents) {
  write("proc/self/cgroup", "0::/pod/broker");
  write("sys/fs/cgroup/pod/broker/cpu.max", "max 100000");
  write("sys/fs/cgroup/pod/broker/memory.max", "max");
  EXPECT_FALSE(limits().processors);
  EXPECT_FALSE(limits().memory_bytes);
  write("sys/fs/cgroup/pod/cpu.max", "150000 100000");
  write("sys/fs/cgroup/pod/memory.max", "2000");
  write("sys/fs/cgroup/pod/broker/memory.max", "1000");
  EXPECT_EQ(limits().processors, 2u);
  EXPECT_EQ(limits().memory_bytes, 1000);
}

TEST_F(ControlGroups, Version1InAContainerNamesThePathsOfTheHost) {
  write("proc/self/cgroup", "4:memory:/docker/1f\n2:cpu,cpuacct:/docker/1f\nnot a line");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "67108864");
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000");
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1");
  EXPECT_FALSE(limits().processors);
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "50000");
  EXPECT_EQ(limits().processors, 1u);
  EXPECT_EQ(limits().memory_bytes, 64 << 20);
}

}  // namespace
}  // namespace barnabas
