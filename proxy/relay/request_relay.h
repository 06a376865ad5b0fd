// The direction from the client to the upstream.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "proxy/relay/exchange.h"
#include "proxy/relay/frame_splitter.h"
#include "proxy/relay/relay_context.h"
#include "proxy/rewrite/old_versions.h"

namespace barnabas::proxy {

// Passes requests on and notes which responses to expect. Requests that are not forwarded end the connection,
// as in Kafka. Belongs to the connection's thread.
class RequestRelay final : public FrameVisitor {
 public:
  RequestRelay(const RelayContext& context, Exchange& exchange) : context_(context), exchange_(exchange) {}

  FrameAction on_head(ByteView head, std::size_t size) override;
  void on_part(ByteView part, bool lasting) override;
  std::string on_whole(ByteView frame, bool lasting) override;
  void on_end() override;

 private:
  // A collected request as the upstream gets it.
  struct Prepared {
    ConvertedRequest converted;
    Filtered filtered;
  };

  std::optional<FrameAction> follow_login(ByteView head, std::size_t size);
  bool note_login_sent();
  void make_filter_context(ByteView head, std::size_t size);
  FrameAction collect(ByteView head, std::size_t size);
  FrameAction throttle(ByteView head, std::size_t size);
  FrameAction pass_token();
  FrameAction refuse_api_versions(std::int32_t correlation_id);
  void count_request(std::int16_t key);
  void note_client_id(ByteView head);
  std::string take_api_versions(ByteView frame);
  // `version` is the one that the upstream gets.
  void expect_response(ByteView head, std::int16_t version, std::unique_ptr<ChangedResponse> conversion = {});
  std::string refuse(ByteView frame, Buffer answer, ChangedResponse* conversion);

  const RelayContext& context_;
  Exchange& exchange_;
  OldConversion<ConvertedRequest> conversion_;
  std::shared_ptr<FilterChain> filters_;           // of the current request
  std::shared_ptr<Client> client_;                 // for the filters, from their first request on
  std::shared_ptr<Notes> lasting_notes_;           // of each client_
  std::shared_ptr<FilterContext> filter_context_;  // of the current request, while there are filters
  std::unique_ptr<Prepared> prepared_;             // from on_head() to on_whole()
  std::unique_ptr<Prepared> waiting_;              // keeps the conversion while the filters wait
  bool is_new_ = true;                             // as in Client
  bool drops_ = false;                             // a fault ignores all requests from now on
  bool takes_tokens_ = false;                      // after SaslHandshake 0, frames without a header follow
};

}  // namespace barnabas::proxy
