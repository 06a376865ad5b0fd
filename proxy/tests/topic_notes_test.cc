#include "proxy/switch/topic_notes.h"

#include <gtest/gtest.h>

namespace barnabas::proxy {
namespace {

TEST(SwitchNotes, NameEachSettingWithAllOfItsTopics) {
  const TopicSettings source{3,
                             {{"min.insync.replicas", {"2"}},
                              {"retention.ms", {"-1"}},
                              {"message.timestamp.type", {"LogAppendTime"}},
                              {"leader.replication.throttled.replicas", {"0:1"}},
                              {"own", {"1"}},
                              {"unused", {"1", true}}}};
  const TopicSettings target{2,
                             {{"min.insync.replicas", {"2"}},
                              {"retention.ms", {"5", true}},
                              {"message.timestamp.type", {"CreateTime", true}},
                              {"leader.replication.throttled.replicas", {""}}}};
  TopicNotes notes;
  notes.compare("a", source, target);
  notes.compare("b", source, target);
  notes.compare("equal", target, target);
  notes.compare("unreadable", source, {});
  EXPECT_EQ(notes.sentences(),
            (std::vector<std::string>{
                "One stopped broker of the target blocks writes with acks=all: a, b.",
                "The target has the weaker replication.factor=2 instead of 3: a, b.",
                "The target has the weaker retention.ms=5 instead of -1: a, b.",
                "The target has message.timestamp.type=CreateTime instead of LogAppendTime: a, b.",
                "The target lacks own=1: a, b."}));
}

}  // namespace
}  // namespace barnabas::proxy
