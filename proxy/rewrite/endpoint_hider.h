// Hides the brokers' addresses in a Fetch response that is too long to be collected.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace barnabas::proxy {

// Reads a Fetch response of version 16 or later while it passes. Its last field, NodeEndpoints, is a tagged
// field that exists after a change of leaders. Its tag is changed to one that clients skip, since the length
// of the response has been sent by then. Clients then ask for metadata, as they do with older brokers.
// Single-threaded.
class EndpointHider {
 public:
  struct Step;  // a row of the response's layout

  EndpointHider();

  // The next bytes of the response, from its four-byte length on. May change them.
  void feed(std::span<std::uint8_t> part);

 private:
  // An array that is being read.
  struct Level {
    std::span<const Step> steps;  // of one element
    std::uint32_t elements_left = 0;
    std::size_t next = 0;  // in `steps`
  };

  void finish_step(std::uint32_t number, std::uint8_t& last_byte);

  std::vector<Level> levels_;  // the innermost is last; empty after the end of the response
  std::size_t skip_ = 0;       // bytes before the next varint
  std::uint32_t number_ = 0;   // the part of the varint that has been read
  int shift_ = 0;
};

}  // namespace barnabas::proxy
