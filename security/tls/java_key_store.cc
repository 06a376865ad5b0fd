#include <openssl/err.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <optional>

#include "common/strings/text.h"
#include "security/tls/openssl.h"
#include "security/tls/store_content.h"

namespace barnabas::security {
namespace {

constexpr std::uint32_t kMagic = 0xFEEDFEED, kJceksMagic = 0xCECECECE;
constexpr std::string_view kWhitener = "Mighty Aphrodite";  // of the format's digest
constexpr std::size_t kDigestBytes = SHA_DIGEST_LENGTH;
constexpr std::int32_t kKeyTag = 1, kTrustedTag = 2, kSecretTag = 3;
constexpr std::uint64_t kMaxRounds = 5'000'000;  // as in Java
constexpr const char* kDamaged = "the key store is damaged";

using Digest = std::array<std::uint8_t, kDigestBytes>;

// Java hashes passwords as UTF-16.
Buffer wide(std::string_view password) {
  int size = 0;
  std::uint8_t* units = OPENSSL_utf82uni(password.empty() ? "" : password.data(),
                                         static_cast<int>(password.size()), nullptr, &size);
  if (units == nullptr) return {};
  Buffer bytes(units, units + size - 2);  // without the terminator
  OPENSSL_free(units);
  return bytes;
}

Digest digest_of(std::initializer_list<ByteView> parts) {
  Buffer all;
  for (const ByteView part : parts) all.insert(all.end(), part.begin(), part.end());
  Digest digest;
  SHA1(all.data(), all.size(), digest.data());
  return digest;
}

// Reads big-endian fields. After the end, everything is empty and failed() is true.
class Fields {
 public:
  explicit Fields(ByteView bytes) : rest_(bytes) {}
  template <class T>
  T number() {
    const ByteView bytes = take(sizeof(T));
    return bytes.empty() ? T() : load_be<T>(bytes.data());
  }
  ByteView take(std::size_t count) {
    if (count > rest_.size()) {
      failed_ = true;
      return {};
    }
    const ByteView taken = rest_.first(count);
    rest_ = rest_.subspan(count);
    return taken;
  }
  ByteView bytes() { return take(number<std::uint32_t>()); }
  std::string text() { return std::string(as_text(take(number<std::uint16_t>()))); }
  bool failed() const { return failed_; }

 private:
  ByteView rest_;
  bool failed_ = false;
};

// False if it is damaged.
bool add_certificate(Fields& fields, std::int32_t version, std::vector<CertificatePtr>& to) {
  if (version == 2) fields.text();  // "X.509"
  const ByteView der = fields.bytes();
  const std::uint8_t* at = der.data();
  return !der.empty() && to.emplace_back(d2i_X509(nullptr, &at, static_cast<long>(der.size()))) != nullptr;
}

// JKS combines the key with a stream of digests, each made from the one before it. Empty after a failure.
Buffer decrypt_of_jks(ByteView bytes, std::string_view password) {
  if (bytes.size() < 2 * kDigestBytes) return {};
  const Buffer secret = wide(password);
  const ByteView hidden = bytes.subspan(kDigestBytes, bytes.size() - 2 * kDigestBytes);
  Buffer key(hidden.begin(), hidden.end());
  Digest stream;
  std::ranges::copy(bytes.first(kDigestBytes), stream.begin());
  for (std::size_t i = 0; i < key.size(); ++i) {
    if (i % kDigestBytes == 0) stream = digest_of({secret, stream});
    key[i] ^= stream[i % kDigestBytes];
  }
  return std::ranges::equal(digest_of({secret, key}), bytes.last(kDigestBytes)) ? key : Buffer();
}

// JCEKS uses Triple DES. Key and vector are repeated MD5 digests of each half of the salt with the password.
Buffer decrypt_of_jceks(ByteView bytes, std::string_view password, const ASN1_TYPE* parameters) {
  const std::unique_ptr<PBEPARAM, OpensslDeleter<PBEPARAM_free>> given(
      static_cast<PBEPARAM*>(ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), parameters)));
  std::uint64_t rounds = 0;
  if (!given || ASN1_STRING_length(given->salt) != 8 || ASN1_INTEGER_get_uint64(&rounds, given->iter) != 1 ||
      rounds == 0 || rounds > kMaxRounds)
    return {};
  const std::unique_ptr<EVP_MD, OpensslDeleter<EVP_MD_free>> md5(EVP_MD_fetch(nullptr, "MD5", nullptr));
  Buffer derived;
  for (const ByteView half : {bytes_in(*given->salt).first(4), bytes_in(*given->salt).last(4)}) {
    Buffer state(half.begin(), half.end());
    for (std::uint64_t round = 0; round < rounds; ++round) {
      state.insert(state.end(), password.begin(), password.end());
      std::array<std::uint8_t, 16> digest{};
      EVP_Digest(state.data(), state.size(), digest.data(), nullptr, md5.get(), nullptr);
      state.assign(digest.begin(), digest.end());
    }
    derived.insert(derived.end(), state.begin(), state.end());
  }
  const std::unique_ptr<EVP_CIPHER_CTX, OpensslDeleter<EVP_CIPHER_CTX_free>> cipher(EVP_CIPHER_CTX_new());
  Buffer key(bytes.size() + EVP_MAX_BLOCK_LENGTH);
  int size = 0, rest = 0;
  if (EVP_DecryptInit(cipher.get(), EVP_des_ede3_cbc(), derived.data(), derived.data() + 24) != 1 ||
      EVP_DecryptUpdate(cipher.get(), key.data(), &size, bytes.data(), static_cast<int>(bytes.size())) != 1 ||
      EVP_DecryptFinal(cipher.get(), key.data() + size, &rest) != 1)
    return {};
  key.resize(static_cast<std::size_t>(size) + static_cast<std::size_t>(rest));
  return key;
}

// `der` is an EncryptedPrivateKeyInfo. Null if the password is wrong.
KeyPtr decrypt_key(ByteView der, std::string_view password) {
  const std::uint8_t* at = der.data();
  const std::unique_ptr<X509_SIG, OpensslDeleter<X509_SIG_free>> wrapped(
      der.empty() ? nullptr : d2i_X509_SIG(nullptr, &at, static_cast<long>(der.size())));
  if (!wrapped) return nullptr;
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_get0(wrapped.get(), &algorithm, &octets);
  const bool has_salt = algorithm->parameter != nullptr && algorithm->parameter->type == V_ASN1_SEQUENCE;
  const Buffer key = has_salt ? decrypt_of_jceks(bytes_in(*octets), password, algorithm->parameter)
                              : decrypt_of_jks(bytes_in(*octets), password);
  at = key.data();
  return KeyPtr(key.empty() ? nullptr : d2i_AutoPrivateKey(nullptr, &at, static_cast<long>(key.size())));
}

Result<StoreContent, std::string> read_entries(Fields fields,
                                               const std::optional<std::string>& key_password) {
  const auto version = fields.number<std::int32_t>();
  if (version != 1 && version != 2) return unexpected(concat("unknown version ", version, " of a key store"));
  StoreContent store;
  bool is_whole = true;
  for (auto left = fields.number<std::int32_t>(); left > 0 && is_whole; --left) {
    const auto tag = fields.number<std::int32_t>();
    const std::string alias = fields.text();
    fields.number<std::int64_t>();  // when it was added
    if (tag == kSecretTag)
      return unexpected(concat("the secret key '", alias, "' is a Java object; convert the store to PKCS12"));
    if (tag != kKeyTag) {
      is_whole = tag == kTrustedTag && add_certificate(fields, version, store.trusted);
      continue;
    }
    KeyMaterial& entry = store.keys.emplace_back();
    entry.alias = alias;
    const ByteView encrypted = fields.bytes();
    if (key_password) entry.key = decrypt_key(encrypted, *key_password);
    if (key_password && !entry.key)
      store.key_error = concat("the password of the key '", alias, "' is wrong");
    for (auto length = fields.number<std::int32_t>(); length > 0 && is_whole; --length)
      is_whole = add_certificate(fields, version, entry.chain);
  }
  if (!is_whole || fields.failed()) return unexpected(std::string(kDamaged));
  return store;
}

}  // namespace

bool is_java_key_store(ByteView file) {
  const auto magic = Fields(file).number<std::uint32_t>();
  return magic == kMagic || magic == kJceksMagic;
}

Result<StoreContent, std::string> read_java_key_store(ByteView file, std::string_view password,
                                                      const std::optional<std::string>& key_password) {
  if (!is_java_key_store(file) || file.size() < 12 + kDigestBytes) return unexpected(std::string(kDamaged));
  const ByteView content = file.first(file.size() - kDigestBytes);
  if (!password.empty()) {
    const Digest digest = digest_of({wide(password), as_bytes(kWhitener), content});
    if (!std::ranges::equal(digest, file.last(kDigestBytes)))
      return unexpected(std::string("the password of the key store is wrong, or the file is damaged"));
  }
  auto store = read_entries(Fields(content.subspan(sizeof kMagic)), key_password);
  ERR_clear_error();
  return store;
}

}  // namespace barnabas::security
