#include "proxy/rewrite/endpoint_hider.h"

#include <algorithm>
#include <utility>

namespace barnabas::proxy {

// Fields of a fixed size, then a varint.
struct EndpointHider::Step {
  enum class Number : std::uint8_t {
    kTag,
    kTagOfResponse,
    kSize,         // of what follows
    kCompactSize,  // the size plus one; 0 is null
  };
  std::size_t fixed_bytes;
  Number number;
  std::span<const Step> element = {};  // what a size counts; empty: bytes
};

namespace {
namespace fetch_layout {

using Step = EndpointHider::Step;
using enum Step::Number;

// Follows protocol/schemas/fetch.schema.
constexpr Step kTaggedField[] = {{0, kTag}, {0, kSize}};
constexpr Step kAbortedTransaction[] = {{16, kSize, kTaggedField}};  // after producer id and first offset
constexpr Step kPartition[] = {
    {30, kCompactSize,
     kAbortedTransaction},  // after index, error code, high watermark, LSO, log start offset
    {4, kCompactSize},      // the records, after the preferred replica
    {0, kSize, kTaggedField}};
constexpr Step kTopic[] = {{16, kCompactSize, kPartition},  // after the topic's id
                           {0, kSize, kTaggedField}};
constexpr Step kTaggedFieldOfResponse[] = {{0, kTagOfResponse}, {0, kSize}};
constexpr Step kResponse[] = {{8, kSize, kTaggedField},    // after length and correlation id
                              {10, kCompactSize, kTopic},  // after throttle time, error code and session id
                              {0, kSize, kTaggedFieldOfResponse}};

}  // namespace fetch_layout

constexpr std::uint32_t kEndpointsTag = 0;
constexpr std::uint8_t kUnusedTag = 0x7f;

}  // namespace

EndpointHider::EndpointHider()
    : levels_{{fetch_layout::kResponse, 1}}, skip_(fetch_layout::kResponse[0].fixed_bytes) {}

// A damaged response ends the scan early or late, without harm: all that it can change are tags.
void EndpointHider::feed(std::span<std::uint8_t> part) {
  while (!levels_.empty() && skip_ < part.size()) {
    std::uint8_t& byte = part[skip_];
    part = part.subspan(std::exchange(skip_, 0) + 1);
    number_ |= static_cast<std::uint32_t>(byte & 0x7f) << shift_;
    shift_ += 7;
    if ((byte & 0x80) != 0 && shift_ < 35) continue;
    shift_ = 0;
    finish_step(std::exchange(number_, 0), byte);
  }
  skip_ -= std::min(skip_, part.size());
}

void EndpointHider::finish_step(std::uint32_t number, std::uint8_t& last_byte) {
  using enum Step::Number;
  Level& level = levels_.back();
  const Step& step = level.steps[level.next];
  level.next = (level.next + 1) % level.steps.size();
  if (level.next == 0 && --level.elements_left == 0) levels_.pop_back();
  if (step.number == kTagOfResponse && number == kEndpointsTag) last_byte = kUnusedTag;
  const std::uint32_t size = step.number == kSize                        ? number
                             : step.number == kCompactSize && number > 0 ? number - 1
                                                                         : 0;
  if (step.element.empty())
    skip_ = size;
  else if (size > 0)
    levels_.push_back({step.element, size});
  if (!levels_.empty()) skip_ += levels_.back().steps[levels_.back().next].fixed_bytes;
}

}  // namespace barnabas::proxy
