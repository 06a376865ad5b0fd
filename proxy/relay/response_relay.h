// The direction from the upstream to the client.
#pragma once

#include <memory>
#include <string>

#include "proxy/relay/exchange.h"
#include "proxy/relay/frame_splitter.h"
#include "proxy/relay/relay_context.h"
#include "proxy/rewrite/endpoint_hider.h"

namespace barnabas::proxy {

// Matches responses to requests and replaces the addresses in them. Belongs to the connection's thread.
class ResponseRelay final : public FrameVisitor {
 public:
  ResponseRelay(const RelayContext& context, Exchange& exchange) : context_(context), exchange_(exchange) {}

  FrameAction on_head(ByteView head, std::size_t size) override;
  void on_part(ByteView part, bool lasting) override;
  std::string on_whole(ByteView frame, bool lasting) override;
  void on_end() override;

  // Longer Fetch responses are passed on as they arrive.
  static constexpr std::size_t kCollectedFetchBytes = 64 * 1024;

 private:
  FrameAction collect(ByteView head, std::size_t size, bool is_filtered);
  FrameAction take_converted(OldConversion<Buffer>::Outcome outcome);

  const RelayContext& context_;
  Exchange& exchange_;
  OldConversion<Buffer> conversion_;
  std::unique_ptr<EndpointHider> hider_;  // while a long Fetch response passes
  Buffer changed_;                        // replaces a collected response, from on_head() to on_whole()
};

}  // namespace barnabas::proxy
