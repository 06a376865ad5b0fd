#include "broker/cluster/counted_servers.h"

namespace barnabas::broker {
namespace {

class CountedCall final : public client::Call {
 public:
  CountedCall(std::unique_ptr<client::Call> call, QuorumTraffic& traffic)
      : Call(call->api(), call->options(), call->deadline()), call_(std::move(call)), traffic_(traffic) {}

  void encode(protocol::Writer& writer, std::int16_t version) override {
    const std::size_t before = writer.size();
    call_->encode(writer, version);
    traffic_.requests.add();
    traffic_.bytes_out.add(static_cast<std::int64_t>(writer.size() - before));
  }
  bool decode(protocol::Reader& reader, std::int16_t version) override {
    traffic_.responses.add();
    traffic_.bytes_in.add(static_cast<std::int64_t>(reader.remaining()));
    return call_->decode(reader, version);
  }
  void for_each_error(FunctionRef<void(std::int16_t)> visit) const override { call_->for_each_error(visit); }
  void succeed() override { call_->succeed(); }
  void fail(client::Error error) override { call_->fail(std::move(error)); }

 private:
  const std::unique_ptr<client::Call> call_;
  QuorumTraffic& traffic_;
};

}  // namespace

void CountedServers::send(client::Address to, std::unique_ptr<client::Call> call) {
  servers_.send(std::move(to), std::make_unique<CountedCall>(std::move(call), traffic_));
}

}  // namespace barnabas::broker
