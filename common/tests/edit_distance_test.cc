#include "common/strings/edit_distance.h"

#include <gtest/gtest.h>

namespace barnabas {
namespace {

TEST(EditDistance, CountsChanges) {
  EXPECT_EQ(edit_distance("", ""), 0u);
  EXPECT_EQ(edit_distance("", "abc"), 3u);
  EXPECT_EQ(edit_distance("abc", ""), 3u);
  EXPECT_EQ(edit_distance("value", "values"), 1u);
  EXPECT_EQ(edit_distance("value", "vaXue"), 1u);
  EXPECT_EQ(edit_distance("value", "vlaue"), 1u) << "a swap of adjacent characters is one change";
  EXPECT_EQ(edit_distance("kitten", "sitting"), 3u);
}

}  // namespace
}  // namespace barnabas
