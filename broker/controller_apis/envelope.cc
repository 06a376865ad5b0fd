#include "broker/controller_apis/apis.h"

#include <arpa/inet.h>

#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "broker/refuse_request.h"
#include "common/strings/text.h"
#include "dispatch/facts.h"
#include "dispatch/fields/message.h"
#include "protocol/error_code.h"
#include "protocol/messages/default_principal_data.h"
#include "protocol/wire/reader.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

std::optional<std::string> address_of(const Buffer& bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const int family = bytes.size() == 4 ? AF_INET : AF_INET6;
  if ((bytes.size() != 4 && bytes.size() != 16) ||
      ::inet_ntop(family, bytes.data(), text.data(), text.size()) == nullptr)
    return std::nullopt;
  return text.data();
}

// nullopt if the principal cannot be read.
std::optional<protocol::DefaultPrincipalData> principal_of(const std::optional<Buffer>& bytes) {
  if (!bytes) return std::nullopt;
  protocol::Reader reader(*bytes);
  const std::int16_t version = reader.int16();
  protocol::DefaultPrincipalData principal;
  if (version != 0 || !principal.decode(reader, version) || reader.failed()) return std::nullopt;
  return principal;
}

// Whether the response says that this node has ceased to be the active controller.
bool names_other_controller(const protocol::ApiInfo& api, std::int16_t version, ByteView bytes) {
  const auto response = dispatch::Message::make_response(api.key, version);
  protocol::Reader reader(bytes);
  if (!response ||
      !protocol::ResponseHeader().decode(reader, protocol::response_header_version(api, version)) ||
      !response->decode(reader))
    return false;
  bool found = false;
  dispatch::for_each_error(response->root(), [&](const dispatch::Field& code) {
    found |= code.number() == protocol::wire(ErrorCode::kNotController) ||
             (api.key == protocol::ApiKey::kDescribeQuorum &&
              code.number() == protocol::wire(ErrorCode::kNotLeaderOrFollower));
  });
  return found;
}

// Puts the response to the inner request into that of the envelope.
class InnerResponse final : public network::ResponseSink {
 public:
  InnerResponse(ByteView request, dispatch::Reply<protocol::EnvelopeResponse> reply)
      : api_(*protocol::find_api(load_be<std::int16_t>(request.data()))),
        version_(load_be<std::int16_t>(request.data() + 2)),
        reply_(std::move(reply)) {}

  void complete(std::uint64_t, network::ResponseOutcome&& outcome) override {
    protocol::EnvelopeResponse response;
    if (outcome.kind == network::ResponseOutcome::Kind::kSend) {
      response.response_data = outcome.payload.to_buffer();
      // As in Kafka, the broker then repeats the request. Most clients would not.
      if (names_other_controller(api_, version_, *response.response_data))
        return refuse_request(reply_, ErrorCode::kNotController);
    } else {  // the broker then closes its client's connection, as this one would
      response.error_code = protocol::wire(ErrorCode::kUnsupportedVersion);
    }
    reply_.send(response);
  }

 private:
  const protocol::ApiInfo& api_;
  const std::int16_t version_;
  dispatch::Reply<protocol::EnvelopeResponse> reply_;
};

}  // namespace

void handle_envelope(const dispatch::RequestContext& context, const NodeService& service,
                     protocol::EnvelopeRequest&& request, dispatch::Reply<protocol::EnvelopeResponse> reply) {
  if (!service.controller.is_active()) return refuse_request(reply, ErrorCode::kNotController);
  const auto address = address_of(request.client_host_address);
  const auto principal = principal_of(request.request_principal);
  const bool has_key = request.request_data.size() >= 4;  // with its version
  if (!address || !principal || !has_key ||
      !dispatch::facts_of(load_be<std::int16_t>(request.request_data.data()))
           .has_any(dispatch::kRelayed | dispatch::kInEnvelope)) {
    protocol::EnvelopeResponse response;
    response.error_code = protocol::wire(!principal ? ErrorCode::kPrincipalDeserializationFailure
                                         : !has_key ? ErrorCode::kUnsupportedVersion
                                                    : ErrorCode::kInvalidRequest);
    return reply.send(response);
  }
  auto client = std::make_shared<dispatch::ClientConnection>();
  client->connection_id = context.client->connection_id;
  client->listener = context.client->listener;
  client->peer_address = *address;
  client->local_address = context.client->local_address;
  client->local_port = context.client->local_port;
  client->principal = concat(principal->type, ":", principal->name);
  client->has_token = principal->token_authenticated;
  client->is_forwarded = true;
  auto inner = std::make_shared<InnerResponse>(request.request_data, std::move(reply));
  service.dispatcher.dispatch(std::move(client), SharedBytes::own(std::move(request.request_data)),
                              network::ResponseSlot(std::move(inner), 0));
}

}  // namespace barnabas::broker
