#include "common/resources/machine_limits.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace barnabas {
namespace {

constexpr const char *kVersion2 = "cgroup2 cgroup2 rw,nsdelegate", *kMemory = "cgroup cgroup rw,memory",
                     *kCpu = "cgroup cgroup rw,cpu,cpuacct";
constexpr const char* kUnlimited = "9223372036854771712";

class ControlGroups : public ::testing::Test {
 protected:
  ~ControlGroups() override { std::filesystem::remove_all(root_); }

  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text << '\n';
  }
  // `kind` is the type of the file system, its source and its options.
  void mount(const std::string& group, const std::string& folder, const std::string& kind = kVersion2) {
    mounts_ += "36 27 0:32 " + group + " " + folder + " rw,relatime shared:9 - " + kind + "\n";
    write("proc/self/mountinfo", mounts_);
  }
  MachineLimits limits() const { return read_control_groups(root_); }

 private:
  std::string mounts_ = "27 1 8:1 / / rw - ext4 /dev/sda1 rw\n";
  const std::filesystem::path root_ = ::testing::TempDir() + "control-groups-" + std::to_string(::getpid());
};

TEST_F(ControlGroups, WithoutFilesThereAreNoLimits) {
  EXPECT_FALSE(limits().processors);
  EXPECT_FALSE(limits().memory_bytes);
}

TEST_F(ControlGroups, Version2TakesTheLowestLimitOfAGroupAndItsParents) {
  mount("/", "/sys/fs/cgroup");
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
  mount("/docker/1f", "/sys/fs/cgroup/memory", kMemory);
  mount("/docker/1f", "/sys/fs/cgroup/cpu,cpuacct", kCpu);
  write("proc/self/cgroup", "4:memory:/docker/1f\n2:cpu,cpuacct:/docker/1f\nnot a line");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "67108864");
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000");
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1");
  EXPECT_FALSE(limits().processors);
  write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "50000");
  EXPECT_EQ(limits().processors, 1u);
  EXPECT_EQ(limits().memory_bytes, 64 << 20);
}

TEST_F(ControlGroups, Version2CountsTheLimitThatThrottles) {
  mount("/", "/sys/fs/cgroup");
  write("proc/self/cgroup", "0::/");
  write("sys/fs/cgroup/memory.max", "2000");
  write("sys/fs/cgroup/memory.high", "max");
  EXPECT_EQ(limits().memory_bytes, 2000);
  write("sys/fs/cgroup/memory.high", "1000");
  EXPECT_EQ(limits().memory_bytes, 1000);
}

TEST_F(ControlGroups, Version1WritesAHugeNumberForNoLimit) {
  mount("/", "/sys/fs/cgroup/memory", kMemory);
  write("proc/self/cgroup", "4:memory:/");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", kUnlimited);
  EXPECT_FALSE(limits().memory_bytes);
}

TEST_F(ControlGroups, Version1TellsTheLimitOfAParentOutsideTheContainer) {
  mount("/ecs/task/1f", "/sys/fs/cgroup/memory", kMemory);
  write("proc/self/cgroup", "4:memory:/ecs/task/1f");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", kUnlimited);
  write("sys/fs/cgroup/memory/memory.stat",
        "cache 10\nhierarchical_memory_limit 4096\nhierarchical_memsw_limit 8192\ntotal_cache 10");
  EXPECT_EQ(limits().memory_bytes, 4096);
}

TEST_F(ControlGroups, AGroupInsideAContainerCountsButItsNeighborDoesNot) {
  mount("/docker/1f", "/sys/fs/cgroup/memory", kMemory);
  write("proc/self/cgroup", "4:memory:/docker/1f/broker");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "3000");
  write("sys/fs/cgroup/memory/broker/memory.limit_in_bytes", "2000");
  write("sys/fs/cgroup/memory/docker/memory.limit_in_bytes", "1000");
  EXPECT_EQ(limits().memory_bytes, 2000);
  write("proc/self/cgroup", "4:memory:/docker/1f2");
  EXPECT_FALSE(limits().memory_bytes);
}

TEST_F(ControlGroups, BothVersionsMayBeMountedTogetherAndAnywhere) {
  mount("/", "/cgroup/unified");
  mount("/", "/cgroup/processors", kCpu);
  write("proc/self/cgroup", "2:cpuacct,cpu:/a\n1:name=systemd:/c\n0::/b");
  write("cgroup/processors/a/cpu.cfs_period_us", "50000");
  write("cgroup/processors/a/cpu.cfs_quota_us", "150000");
  write("cgroup/unified/b/memory.max", "2000");
  for (const std::string other : {"a", "c"}) write("cgroup/unified/" + other + "/memory.max", "1000");
  EXPECT_EQ(limits().processors, 3u);
  EXPECT_EQ(limits().memory_bytes, 2000);
}

TEST_F(ControlGroups, NamesMayHaveColonsSpacesAndBackslashes) {
  mount(R"(/machine\134x2d1.scope:a\040b)", R"(/control\040groups)");
  write("proc/self/cgroup", R"(0::/machine\x2d1.scope:a b/broker)");
  write("control groups/broker/memory.max", "1000");
  EXPECT_EQ(limits().memory_bytes, 1000);
}

TEST_F(ControlGroups, AProcessOutsideItsNamespaceHasNotTheLimitsOfThat) {
  mount("/", "/sys/fs/cgroup");
  write("proc/self/cgroup", "0::/../other");
  write("sys/fs/cgroup/memory.max", "1000");
  EXPECT_FALSE(limits().memory_bytes);
}

TEST_F(ControlGroups, AMountFromAboveTheNamespaceShowsAParent) {
  mount("/../..", "/sys/fs/cgroup");
  write("proc/self/cgroup", "0::/broker");
  write("sys/fs/cgroup/memory.max", "2000");
  write("sys/fs/cgroup/broker/memory.max", "1000");
  EXPECT_EQ(limits().memory_bytes, 2000);
}

}  // namespace
}  // namespace barnabas
