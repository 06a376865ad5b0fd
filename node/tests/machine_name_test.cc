#include "node/machine_name.h"

#include <gtest/gtest.h>

namespace barnabas::node {
namespace {

TEST(MachineName, HasTheDomainOfAPod) {
  EXPECT_EQ(with_domain("kafka-0", "127.0.0.1\tlocalhost\n10.0.0.7\tkafka-0.nodes.default.svc\tkafka-0\n"),
            "kafka-0.nodes.default.svc");
  EXPECT_EQ(with_domain("desk", "127.0.1.1 desk.home desk\n# 10.0.0.7 desk.old desk\n10.0.0.8 other desk\n"),
            "desk");
}

}  // namespace
}  // namespace barnabas::node
