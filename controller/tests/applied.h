// Replays records in the tests of the controller's managers.
#pragma once

#include <gtest/gtest.h>

#include <memory>

#include "controller/image/image_builder.h"

namespace barnabas::controller::testing {

// Replaces `image` by the one after the records. The test fails if one of them does not fit.
inline void apply_to(std::shared_ptr<const MetadataImage>& image, const MetadataRecords& records) {
  ImageBuilder builder(*image);
  for (const MetadataRecord& record : records) {
    const auto done = builder.apply(record);
    ASSERT_TRUE(done) << record_name(record) << ": " << done.error().message;
  }
  image = builder.build(image->offset() + static_cast<std::int64_t>(records.size()), 1, 1);
}

}  // namespace barnabas::controller::testing
