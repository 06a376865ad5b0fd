#include "broker/configs/config_schema.h"

#include "broker/configs/config_validation.h"
#include "common/strings/text.h"

namespace barnabas::broker {

namespace {

// Kafka resolves references with providers that are set in the same change. Here that would give clients
// access to the broker's files. The change is rejected, because storing the references as plain text would be
// misleading.
controller::ApiError check_own_providers(const controller::ConfigMap& settings) {
  if (!settings.contains("config.providers")) return {};
  for (const auto& [key, value] : settings) {
    if (!has_reference(value)) continue;
    return {protocol::ErrorCode::kInvalidRequest,
            concat(key,
                   " has a reference, but only providers that the broker's properties file names in "
                   "config.providers resolve references")};
  }
  return {};
}

}  // namespace

controller::ApiError check_on_node(const LiveConfigs& configs, const controller::ConfigResource& resource,
                                   const controller::ConfigMap& settings,
                                   const controller::ConfigNames& named) {
  if (configs.providers().empty()) {
    if (controller::ApiError refused = check_own_providers(settings); !refused.ok()) return refused;
  }
  const ResolvedConfigs resolved = configs.providers().resolve(settings);
  for (const auto& [key, sentence] : resolved.failures)
    if (named.contains(key)) return {protocol::ErrorCode::kInvalidRequest, sentence};
  const auto refused = check_configs(*configs.layers(), resource, resolved.texts, named);
  if (!refused) return {};
  return {refused->error, resolved.hide(refused->message)};
}

controller::ApiError BrokerConfigSchema::validate(const controller::ConfigResource& resource,
                                                  const controller::ConfigMap& settings,
                                                  const controller::ConfigNames& named) const {
  const std::shared_ptr<const ConfigLayers> layers = configs_.layers();
  ConfigVerdict refused;
  if (resource.type == controller::ConfigResourceType::kBroker) {
    // Only the broker's providers know the value of a reference.
    ConfigTexts changed = settings;
    std::erase_if(changed,
                  [&](const auto& one) { return !named.contains(one.first) || has_reference(one.second); });
    refused = check_broker_values(*layers, !resource.name.empty(), changed);
  } else {
    refused = check_configs(*layers, resource, settings, named);
  }
  if (!refused) return {};
  return {refused->error, std::move(refused->message)};
}

bool BrokerConfigSchema::is_list(controller::ConfigResourceType type, std::string_view name) const {
  const Option* option = config_option(configs_.layers()->registry(), type, name);
  return option != nullptr && option->type == OptionType::kList;
}

std::optional<std::string> BrokerConfigSchema::default_value(controller::ConfigResourceType type,
                                                             std::string_view name) const {
  const std::shared_ptr<const ConfigLayers> layers = configs_.static_layers();
  const Option* option = config_option(layers->registry(), type, name);
  if (option == nullptr) return std::nullopt;
  const auto value = type == controller::ConfigResourceType::kBroker ? layers->find(name)
                                                                     : resolve_option(*layers, *option, {});
  if (!value) return std::nullopt;
  return option_text(*value);
}

}  // namespace barnabas::broker
