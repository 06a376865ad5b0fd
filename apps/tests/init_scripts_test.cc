#include "apps/container/init_scripts.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>

#include "common/strings/text.h"

namespace barnabas::apps {
namespace {

class InitScriptsTest : public ::testing::Test {
 protected:
  InitScriptsTest() {
    std::string path = ::testing::TempDir() + "init-scripts-XXXXXX";
    EXPECT_NE(::mkdtemp(path.data()), nullptr);
    folder_ = path;
    scripts_ = folder_ / "scripts";
    data_ = folder_ / "data";
  }
  ~InitScriptsTest() override { std::filesystem::remove_all(folder_); }

  void add(const std::string& name, const std::string& text) {
    std::filesystem::create_directories(scripts_);
    std::ofstream(scripts_ / name) << text;
  }
  std::string output() const {
    std::ifstream in(folder_ / "output");
    return {std::istreambuf_iterator<char>(in), {}};
  }
  std::string append(const std::string& word) const {
    return concat("echo ", word, " >> ", (folder_ / "output").string(), "\n");
  }

  std::filesystem::path folder_, scripts_, data_;
};

TEST_F(InitScriptsTest, RunOnceInOrder) {
  EXPECT_TRUE(run_init_scripts(scripts_, data_));
  EXPECT_FALSE(std::filesystem::exists(data_));
  add("2.sh", append("two"));
  add("1.sh", "#!/bin/sh\n" + append("one"));
  add("notes.txt", append("four"));
  add("3.sh", append("three"));
  for (const char* program : {"1.sh", "3.sh"})
    std::filesystem::permissions(scripts_ / program, std::filesystem::perms::owner_all);
  EXPECT_TRUE(run_init_scripts(scripts_, data_));
  EXPECT_TRUE(run_init_scripts(scripts_, data_));
  EXPECT_EQ(output(), "one\ntwo\nthree\n");
}

TEST_F(InitScriptsTest, AFailedScriptIsAnErrorAndRunsAgain) {
  add("1.sh", append("one") + "exit 3");
  for (int i = 0; i < 2; ++i) {
    const auto done = run_init_scripts(scripts_, data_);
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error(), concat((scripts_ / "1.sh").string(), ": exit code 3"));
  }
  EXPECT_EQ(output(), "one\none\n");
}

}  // namespace
}  // namespace barnabas::apps
