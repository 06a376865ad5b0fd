#include "apps/passwords.h"

#include <gtest/gtest.h>

#include "common/bytes.h"
#include "common/encoding/base64.h"

namespace barnabas::apps {
namespace {

bool admits_password(std::string_view stored, const std::string& given) {
  const std::string login = "ann:" + given;
  return user_of({{"ann", jetty_password(stored).value()}},
                 "Basic " + base64_encode(as_bytes(login), Base64::kStandard))
      .has_value();
}

// The texts are the output of Jetty 9.4's password tool.
TEST(JettyPasswords, AdmitOnlyTheirPassword) {
  for (const char* stored : {"secret", "OBF:1yta1t331v8w1v9q1t331ytc", "MD5:5ebe2294ecd0e0f08eab7690d2a6ee69",
                             "CRYPT:alLeJsGsRtpcA"}) {
    EXPECT_TRUE(admits_password(stored, "secret")) << stored;
    for (const char* wrong : {"", "Secret", "secrets"})
      EXPECT_FALSE(admits_password(stored, wrong)) << stored;
  }
  EXPECT_FALSE(admits_password("CRYPT:alLeJsGsRtpcA", "CRYPT:alLeJsGsRtpcA"));
}

TEST(JettyPasswords, MayHaveAnyLetters) {
  EXPECT_TRUE(admits_password("CRYPT:a_p.EoZq2pwgo", "secret"));
  EXPECT_TRUE(admits_password("CRYPT:a_r86brVXqNsQ", "grüße€"));
  EXPECT_TRUE(admits_password("OBF:U0kh8U0mmaU12oyU117pU12n3U0vk3U0k3gU18sjU0prmU0y1z", "grüße€"));
}

TEST(JettyPasswords, AreRefusedIfMalformed) {
  for (const char* text : {"CRYPT:", "CRYPT:al", "OBF:1yt", "OBF:1yt!", "OBF:U", "MD:SHA-256:00"})
    EXPECT_FALSE(jetty_password(text)) << text;
}

}  // namespace
}  // namespace barnabas::apps
