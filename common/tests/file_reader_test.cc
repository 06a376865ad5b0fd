#include "common/settings/file_reader.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace barnabas {
namespace {

TEST(FileReader, ReadsUpToItsLimit) {
  const std::string path = ::testing::TempDir() + "file-reader-limit";
  std::ofstream(path) << std::string(kMaxSettingsBytes, 'x');
  EXPECT_EQ(read_file_bytes(path).value().size(), kMaxSettingsBytes);
  const std::string stamp = file_stamp(path);
  std::ofstream(path, std::ios::app) << 'x';
  EXPECT_EQ(read_file_bytes(path).error(), path + " is larger than 1 MiB, the limit for such files");
  EXPECT_NE(file_stamp(path), stamp);
  std::filesystem::remove(path);
  EXPECT_FALSE(path_exists(path));
}

TEST(FileReader, NamesWhatIsNoFile) {
  EXPECT_TRUE(read_file_text("/").error().starts_with("/ is a directory"));
  EXPECT_EQ(read_file_text("/no/such").error(), "cannot read /no/such: No such file or directory");
  EXPECT_TRUE(read_file_bytes("/dev/zero").error().contains("is larger than"));
  EXPECT_EQ(read_file_bytes("/dev/zero", FileKind::kRegular).error(), "/dev/zero is not a regular file");
}

}  // namespace
}  // namespace barnabas
