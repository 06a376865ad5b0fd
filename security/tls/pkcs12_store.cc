#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "security/tls/store_content.h"

namespace barnabas::security {
namespace {

constexpr const char* kTrustedMark = "2.16.840.1.113894.746875.1.1";  // an attribute of Java

// A key or a certificate, with the attributes that connect the two.
struct Bag {
  std::string name, id;
  KeyPtr key;
  CertificatePtr certificate;
  bool is_trusted = false;
};

Bag attributes_of(PKCS12_SAFEBAG* source) {
  Bag bag;
  if (char* name = PKCS12_get_friendlyname(source)) {
    bag.name = lower_case(name);
    OPENSSL_free(name);
  }
  const ASN1_TYPE* id = PKCS12_SAFEBAG_get0_attr(source, NID_localKeyID);
  if (id != nullptr && id->type == V_ASN1_OCTET_STRING) bag.id = as_text(bytes_in(*id->value.octet_string));
  const std::unique_ptr<ASN1_OBJECT, OpensslDeleter<ASN1_OBJECT_free>> mark(OBJ_txt2obj(kTrustedMark, 1));
  bag.is_trusted = X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(source), mark.get(), -1) >= 0;
  return bag;
}

class Bags {
 public:
  // `password` may be null, which differs from an empty one.
  Bags(const char* password, const std::optional<std::string>& key_password)
      : password_(password), key_password_(key_password) {}

  void add(PKCS7* part) {
    STACK_OF(PKCS12_SAFEBAG)* bags = PKCS7_type_is_encrypted(part)
                                         ? PKCS12_unpack_p7encdata(part, password_, -1)
                                         : PKCS12_unpack_p7data(part);
    has_unread_part |= bags == nullptr;
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) add(sk_PKCS12_SAFEBAG_value(bags, i));
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  }

  std::vector<Bag> keys, certificates;
  bool has_unread_part = false;

 private:
  void add(PKCS12_SAFEBAG* source) {
    const int kind = PKCS12_SAFEBAG_get_nid(source);
    Bag bag = attributes_of(source);
    if (kind == NID_certBag) bag.certificate.reset(PKCS12_SAFEBAG_get1_cert(source));
    if (bag.certificate) certificates.push_back(std::move(bag));
    if (kind != NID_keyBag && kind != NID_pkcs8ShroudedKeyBag) return;
    keys.push_back(attributes_of(source));
    if (key_password_)
      keys.back().key =
          kind == NID_keyBag ? KeyPtr(EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(source))) : decrypt(source);
  }

  KeyPtr decrypt(const PKCS12_SAFEBAG* source) const {
    for (const char* password : {key_password_->c_str(), password_}) {
      const std::unique_ptr<PKCS8_PRIV_KEY_INFO, OpensslDeleter<PKCS8_PRIV_KEY_INFO_free>> plain(
          PKCS12_decrypt_skey(source, password, password == nullptr ? 0 : -1));
      if (plain) return KeyPtr(EVP_PKCS82PKEY(plain.get()));
    }
    return nullptr;
  }

  const char* const password_;
  const std::optional<std::string>& key_password_;
};

const Bag* certificate_of(const Bag& key, const std::vector<Bag>& certificates) {
  const auto fits = [&](const Bag& one) {
    return !key.key || X509_check_private_key(one.certificate.get(), key.key.get()) == 1;
  };
  for (const auto attribute : {&Bag::id, &Bag::name})
    for (const Bag& one : certificates)
      if (!(key.*attribute).empty() && one.*attribute == key.*attribute && fits(one)) return &one;
  const auto found = std::ranges::find_if(certificates, fits);
  return key.key && found != certificates.end() ? &*found : nullptr;
}

std::vector<CertificatePtr> chain_from(const Bag* first, const std::vector<Bag>& certificates) {
  std::vector<CertificatePtr> chain;
  for (const Bag* next = first; next != nullptr;) {
    X509* const last = chain.emplace_back(shared(next->certificate)).get();
    const auto issuer = std::ranges::find_if(certificates, [&](const Bag& one) {
      const auto is_same = [&](const auto& known) {
        return X509_cmp(known.get(), one.certificate.get()) == 0;
      };
      return std::ranges::none_of(chain, is_same) &&
             X509_NAME_cmp(X509_get_subject_name(one.certificate.get()), X509_get_issuer_name(last)) == 0 &&
             X509_verify(last, X509_get0_pubkey(one.certificate.get())) == 1;
    });
    next = issuer == certificates.end() ? nullptr : &*issuer;
  }
  return chain;
}

StoreContent entries_in(Bags& bags, bool wants_keys) {
  StoreContent content;
  for (Bag& key : bags.keys) {
    const std::string alias = key.name.empty() ? concat(content.keys.size() + 1) : key.name;
    if (wants_keys && !key.key) content.key_error = concat("the password of the key '", alias, "' is wrong");
    auto chain = chain_from(certificate_of(key, bags.certificates), bags.certificates);
    content.keys.push_back({alias, std::move(key.key), std::move(chain)});
  }
  const bool trusts_all = bags.keys.empty() && std::ranges::none_of(bags.certificates, &Bag::is_trusted);
  for (const Bag& one : bags.certificates)
    if (one.is_trusted || trusts_all) content.trusted.push_back(shared(one.certificate));
  return content;
}

}  // namespace

Result<StoreContent, std::string> read_pkcs12_store(ByteView file, const std::string& password,
                                                    const std::optional<std::string>& key_password) {
  const auto failure = [](std::string reason) {
    ERR_clear_error();
    return unexpected(std::move(reason));
  };
  load_legacy_algorithms();
  const std::unique_ptr<PKCS12, OpensslDeleter<PKCS12_free>> store(
      d2i_PKCS12_bio(bio_of(file).get(), nullptr));
  if (!store) return failure("the file is neither a JKS nor a PKCS #12 store, or it is damaged");
  const bool has_mac = PKCS12_mac_present(store.get()) == 1;
  if (has_mac && !password.empty() && PKCS12_verify_mac(store.get(), password.c_str(), -1) != 1)
    return failure("the password of the store is wrong");
  const bool is_null = has_mac && password.empty() && PKCS12_verify_mac(store.get(), nullptr, 0) == 1;
  Bags bags(is_null ? nullptr : password.c_str(), key_password);
  STACK_OF(PKCS7)* parts = PKCS12_unpack_authsafes(store.get());
  for (int i = 0; i < sk_PKCS7_num(parts); ++i) bags.add(sk_PKCS7_value(parts, i));
  sk_PKCS7_pop_free(parts, PKCS7_free);
  if (bags.has_unread_part && bags.certificates.empty())
    return failure(password.empty() ? "the certificates are encrypted, and the store has no password set"
                                    : "the password of the store is wrong");
  StoreContent content = entries_in(bags, key_password.has_value());
  ERR_clear_error();
  return content;
}

}  // namespace barnabas::security
