// The settings of TLS with Kafka's names.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/result.h"
#include "security/setting_lookup.h"

namespace barnabas::security {

enum class ClientAuth : std::uint8_t { kNone, kRequested, kRequired };

// A key store or trust store: a file, or certificates in PEM in the settings themselves.
struct StoreSettings {
  std::string location = {};      // ssl.keystore.location
  std::string type = {};          // ssl.keystore.type; the file's content decides unless it is PEM
  std::string password = {};      // ssl.keystore.password
  std::string certificates = {};  // ssl.keystore.certificate.chain, ssl.truststore.certificates
  std::string key = {};           // ssl.keystore.key

  bool is_set() const { return !location.empty() || !certificates.empty(); }
};

// How a renewed certificate may differ from the one before.
struct AllowedChanges {
  bool subject = false;  // ssl.allow.dn.changes
  bool names = false;    // ssl.allow.san.changes: it may lack alternative names
};

struct TlsSettings {
  StoreSettings own = {};      // ssl.keystore.*
  StoreSettings trusted = {};  // ssl.truststore.*; not set: the authorities of the system
  StoreSettings also_trusted = {};
  std::string key_password = {};  // ssl.key.password
  ClientAuth client_auth = ClientAuth::kNone;
  std::vector<std::string> protocols = {};  // ssl.enabled.protocols; empty: TLS 1.2 and 1.3
  std::vector<std::string> ciphers = {};    // ssl.cipher.suites; empty: the library's
  bool checks_host = true;                  // ssl.endpoint.identification.algorithm is https
  AllowedChanges allowed_changes = {};
  bool serves_brokers = false;  // the inter-broker listener, whose clients have the same stores
  bool uses_kernel = true;      // a server lets the kernel encrypt if it can
};

// Java's system properties apply where it would use them. The error names the setting, also one that would
// restrict access in Java and cannot take effect.
Result<TlsSettings, std::string> read_tls_settings(const SettingLookup& settings);

}  // namespace barnabas::security
