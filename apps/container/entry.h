// The command `barnabas container`, which the Docker image starts with.
#pragma once

#include <span>
#include <string>

namespace barnabas::apps {

// Without words, or with NAME=VALUE for more variables: runs the service that the environment describes.
// With `configure FILE` it only writes the settings, and with `launch FILE` it runs a server with them, as
// the scripts of confluentinc/cp-kafka do. The commands of other images, such as `redpanda start`, work
// as there. Anything else is a program to run in the container. Returns the
// exit code.
int run_container(std::span<const std::string> words);

}  // namespace barnabas::apps
