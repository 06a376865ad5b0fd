// The newest published metadata image.
#pragma once

#include <memory>

#include "common/spread_mutex.h"
#include "controller/image/metadata_image.h"

namespace barnabas::broker {

// Written by the publisher, read by all threads. A handler builds its whole response from one image, so that
// a response never mixes two states.
class MetadataCache {
 public:
  std::shared_ptr<const controller::MetadataImage> get() const { return image_.load(); }
  void set(const std::shared_ptr<const controller::MetadataImage>& image) { image_.store(image); }

 private:
  SpreadPointer<controller::MetadataImage> image_{std::make_shared<const controller::MetadataImage>()};
};

}  // namespace barnabas::broker
