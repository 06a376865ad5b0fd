// Translates the settings of other consoles.
#pragma once

#include <span>
#include <string>

#include "apps/container/consoles/settings.h"
#include "apps/container/settings.h"
#include "apps/container/variables.h"

namespace barnabas::apps::consoles {

struct Container {
  const Variables& variables;
  std::span<const std::string> words;  // the arguments of the command
  const ContainerFacts& facts;
};

// These throw Refusal for an invalid setting, and for a guard that would have no effect.
Settings of_kafka_ui(const Container& container);
Settings of_kafdrop(const Container& container);
Settings of_akhq(const Container& container);
Settings of_redpanda_console(const Container& container);

}  // namespace barnabas::apps::consoles
