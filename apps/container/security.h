// The security settings of other images: key stores in files with their passwords beside them, and users in
// variables.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "broker/configs/config_layers.h"
#include "common/result.h"
#include "security/sasl/scram_keys.h"

namespace barnabas::apps {

// Returns the content of a file, or an error that names it.
using ReadFile = std::function<Result<std::string, std::string>(const std::string& path)>;

struct ImageSecurity {
  // The value of the variable with this purpose (variables.cc); empty if it is not set.
  std::function<std::string(const std::string& purpose)> given;
  ReadFile read;
  std::function<bool(const std::string& path)> exists;
  bool is_bitnami = false;  // there are variables that begin with KAFKA_CFG_
};

// Adds a first user of a new cluster.
void add_scram_user(broker::ConfigTexts& texts, security::ScramHash hash, std::string_view name,
                    std::string_view password);

// The JAAS file that bitnami/kafka uses without KAFKA_OPTS; empty if there is none.
std::string mounted_jaas_file(const std::function<bool(const std::string& path)>& exists);

// Adds the settings that follow, unless they are set. Returns an error, or an empty string.
std::string complete_security(broker::ConfigTexts& texts, const ImageSecurity& image);

// What bitnami/kafka puts into producer.properties and consumer.properties: the broker's stores, and the
// first user's login for the listener of clients. `texts` are complete.
broker::ConfigTexts bitnami_client_settings(const broker::ConfigTexts& texts, const ImageSecurity& image);

}  // namespace barnabas::apps
