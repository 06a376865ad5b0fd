#include "security/tls/key_material.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "common/encoding/base64.h"
#include "common/strings/text.h"
#include "security/tests/java_stores.h"
#include "security/tests/support/certificates.h"
#include "security/tls/subject.h"

namespace barnabas::security {
namespace {

using testing::TestAuthority;
using testing::TestCertificate;

class KeyMaterialTest : public ::testing::Test {
 protected:
  ~KeyMaterialTest() override { std::filesystem::remove(path_); }

  std::string file(std::string_view content) {
    std::ofstream(path_, std::ios::binary) << content;
    return path_;
  }
  std::string java_file(std::string_view base64) {
    const auto bytes = base64_decode(base64, Base64::kStandard);
    return file(as_text(bytes.value_or(Buffer())));
  }
  TlsSettings pem(const std::string& key, const std::string& certificates) {
    TlsSettings settings;
    settings.own.key = key;
    settings.own.certificates = certificates;
    return settings;
  }
  static std::string subject(const Result<std::vector<KeyMaterial>, std::string>& material) {
    return material ? subject_of(*material->front().chain.front()) : material.error();
  }

  const std::string path_ =
      ::testing::TempDir() + "store-" + ::testing::UnitTest::GetInstance()->current_test_info()->name();
  const TestAuthority authority_;
  const TestCertificate broker_ = authority_.issue("broker");
};

TEST_F(KeyMaterialTest, ReadsPemInAllFormsThatPeopleWrite) {
  const auto with = [&](std::string_view line_end) {
    std::string text = broker_.certificate;
    for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos; at += line_end.size())
      text.replace(at, 1, line_end);
    return text;
  };
  for (const std::string& certificate :
       {with("\n"), with("\r\n"), with(" "), with("\n  "), "comment\n" + with("\n")})
    EXPECT_EQ(subject(load_key_store(pem(broker_.key, certificate))), "CN=broker,OU=Tests,O=Example");
}

TEST_F(KeyMaterialTest, ReadsOnePemFileWithKeyAndChain) {
  TlsSettings settings;
  settings.own.type = "PEM";
  settings.own.location = file(concat(authority_.certificate(), broker_.key, broker_.certificate));
  EXPECT_EQ(subject(load_key_store(settings)),
            concat(path_, ": the private key does not belong to the first certificate"));
  settings.own.location = file(concat(broker_.key, broker_.certificate, authority_.certificate()));
  const auto material = load_key_store(settings);
  EXPECT_EQ(subject(material), "CN=broker,OU=Tests,O=Example");
  EXPECT_EQ(material->front().chain.size(), 2u);
}

TEST_F(KeyMaterialTest, DecryptsKeys) {
  TlsSettings settings = pem(testing::encrypted(broker_.key, "secret"), broker_.certificate);
  settings.key_password = "secret";
  EXPECT_EQ(subject(load_key_store(settings)), "CN=broker,OU=Tests,O=Example");
  settings.key_password = "wrong";
  EXPECT_TRUE(subject(load_key_store(settings)).contains("cannot be decrypted with ssl.key.password"));
}

TEST_F(KeyMaterialTest, ReadsStoresOfJava) {
  TlsSettings settings;
  settings.own.type = "JKS";
  settings.own.location = java_file(kJksStore);
  settings.own.password = "secret1";
  settings.key_password = "secret2";
  EXPECT_EQ(subject(load_key_store(settings)), "CN=broker");
  settings.key_password = "wrong";
  EXPECT_EQ(subject(load_key_store(settings)), concat(path_, ": the password of the key 'broker' is wrong"));
  settings.own.password = "wrong";
  EXPECT_TRUE(subject(load_key_store(settings)).contains("the password of the key store is wrong"));

  settings.own.location = java_file(kPkcs12Store);  // also if the type says JKS, as Java does
  settings.own.password = "secret1";
  EXPECT_EQ(subject(load_key_store(settings)), "CN=broker");
  settings.own.password = "wrong";
  EXPECT_EQ(subject(load_key_store(settings)), concat(path_, ": the password of the store is wrong"));
}

TEST_F(KeyMaterialTest, ReadsTrustStores) {
  StoreSettings settings;
  settings.type = "PKCS12";
  settings.password = "secret1";
  settings.location = java_file(kPkcs12TrustStore);
  const auto trusted = load_trust_store(settings);
  ASSERT_TRUE(trusted.has_value()) << trusted.error();
  EXPECT_EQ(trusted->size(), 1u);
  settings = {};
  settings.certificates = concat(authority_.certificate(), broker_.certificate);
  EXPECT_EQ(load_trust_store(settings)->size(), 2u);
}

TEST_F(KeyMaterialTest, SaysWhatIsWrongWithAFile) {
  TlsSettings settings;
  settings.own.type = "JKS";
  settings.own.location = path_;
  EXPECT_TRUE(subject(load_key_store(settings)).contains("cannot read"));
  file("");
  EXPECT_TRUE(subject(load_key_store(settings)).contains("is empty"));
  file("not a key store at all");
  EXPECT_TRUE(subject(load_key_store(settings)).contains("neither a JKS nor a PKCS #12 store"));
  file(broker_.certificate);
  EXPECT_TRUE(subject(load_key_store(settings)).contains("the file is in PEM, but its type is set to JKS"));
}

// Damaged files are refused, and never read beyond their end.
TEST_F(KeyMaterialTest, RefusesEveryCutAndChangedJksStore) {
  const Buffer whole = *base64_decode(kJksStore, Base64::kStandard);
  TlsSettings settings;
  settings.own.type = "JKS";
  settings.own.password = "secret1";
  settings.key_password = "secret2";
  for (std::size_t at = 0; at < whole.size(); at += 7) {
    Buffer changed = whole;
    changed[at] ^= 0x55;
    for (const ByteView damaged : {ByteView(whole).first(at), ByteView(changed)}) {
      settings.own.location = file(as_text(damaged));
      EXPECT_FALSE(load_key_store(settings).has_value()) << "byte " << at;
    }
  }
}

}  // namespace
}  // namespace barnabas::security
