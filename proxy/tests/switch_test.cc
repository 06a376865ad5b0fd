#include <gtest/gtest.h>

#include "common/strings/text.h"
#include "proxy/settings_file.h"
#include "proxy/switch/write_gate.h"

namespace barnabas::proxy {
namespace {

TEST(SwitchGate, IsHeldWhenTheLastTicketIsGone) {
  const auto gate = std::make_shared<WriteGate>();
  WriteGate::Ticket ticket = gate->enter();
  gate->set_closed(true);
  EXPECT_EQ(gate->enter(), nullptr);
  EXPECT_FALSE(gate->is_held());
  ticket.reset();
  EXPECT_TRUE(gate->is_held());
}

TEST(SwitchTargets, HaveServersAndFiles) {
  EXPECT_EQ(parse_target("new a:1 [::1]:2 upstream_security=own *=all").value(),
            (SwitchTarget{"new", {{"a", 1}, {"::1", 2}}, "own", {{"*", "all"}}}));
}

TEST(SwitchTargets, MistakesAreNamed) {
  const std::pair<const char*, const char*> cases[] = {
      {"targets: new", "is not a name and its servers"},
      {"targets: 'new b:1,c:1'", "is not a name and its servers"},
      {"targets: 'new b:1 security=x'", "is not upstream_security=FILE"},
      {"targets: 'origin b:1'", "is taken"},
      {"targets: 'new a:1'", "a server in common"},
      {"targets: 'new b:1', upstream_security: x", "its own upstream_security"},
      {"targets: 'new b:1', upstream_identities: '*=x'", "its own PRINCIPAL=FILE"},
      {"targets: 'new b:1', unmirrored_topics: 'a|b'", "is not the name of a topic"},
      {"unmirrored_topics: a", "no effect without targets"}};
  for (const auto& [keys, error] : cases) {
    const auto parsed =
        parse_settings(concat("clusters: [{bootstrap_servers: 'a:1', listen: 'l:2', ", keys, "}]"), "file");
    ASSERT_FALSE(parsed) << keys;
    EXPECT_TRUE(parsed.error().front().contains(error)) << parsed.error().front();
  }
}

}  // namespace
}  // namespace barnabas::proxy
