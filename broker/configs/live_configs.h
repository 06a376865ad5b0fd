// The current configuration layers, replaced when dynamic settings change.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/configs/config_layers.h"
#include "common/settings/config_providers.h"

namespace barnabas::broker {

// Any thread can read. Only the thread that publishes metadata images may call set_dynamic. Components that
// react to option changes must register an observer before the first image is published.
class LiveConfigs {
 public:
  using Observer = std::function<void(const ConfigLayers& before, const ConfigLayers& now)>;

  // `registry` must outlive the object. `providers` resolve references in dynamic settings; references in
  // `fixed` must already be resolved.
  LiveConfigs(const OptionRegistry& registry, ConfigTexts fixed, ConfigProviders providers = {});

  // Never null.
  std::shared_ptr<const ConfigLayers> layers() const { return layers_.load(); }
  // The layers without dynamic settings.
  const std::shared_ptr<const ConfigLayers>& static_layers() const { return static_layers_; }
  const ConfigProviders& providers() const { return providers_; }
  // Calls `observer` after each change, on the thread that calls set_dynamic. Register observers only during
  // start-up.
  void observe(Observer observer) { observers_.push_back(std::move(observer)); }

  // Returns why a component cannot work with a configuration; empty if it can. Any thread; may read files.
  using Check = std::function<std::string(const ConfigLayers& wanted)>;
  // Register checks only during start-up.
  void add_check(Check check) { checks_.push_back(std::move(check)); }
  // The first objection to `own` as the dynamic settings of this broker; empty without one.
  std::string objection(const ConfigTexts& own) const;

  // Sets the cluster-wide dynamic settings (resource "") and those of this broker, both from the metadata.
  // Does nothing if neither changed. Logs an error for each value with an unresolvable reference and ignores
  // that value.
  void set_dynamic(std::shared_ptr<const ConfigTexts> cluster, std::shared_ptr<const ConfigTexts> own);

 private:
  std::shared_ptr<const ConfigTexts> resolved(const ConfigTexts& texts) const;

  const OptionRegistry& registry_;
  const ConfigProviders providers_;
  const std::shared_ptr<const ConfigTexts> fixed_;
  const std::shared_ptr<const ConfigLayers> static_layers_;
  std::atomic<std::shared_ptr<const ConfigLayers>> layers_;
  std::vector<Observer> observers_;
  std::vector<Check> checks_;
};

}  // namespace barnabas::broker
