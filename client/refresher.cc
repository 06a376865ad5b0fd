#include "client/refresher.h"

#include <algorithm>

#include "common/logging.h"
#include "protocol/error_code.h"

namespace barnabas::client {
namespace {

const Logger refresher_logger("client.Refresher");

std::string list_of(const std::vector<Address>& servers) {
  std::string list;
  for (const Address& server : servers) list += concat(list.empty() ? "" : ", ", server);
  return list;
}

}  // namespace

Refresher::Refresher(network::EventLoop& loop, const ClusterOptions& options, ServerPool& servers,
                     Metadata& metadata, Random& random, RoundEnded ended)
    : loop_(loop),
      options_(options),
      servers_(servers),
      metadata_(metadata),
      random_(random),
      ended_(std::move(ended)) {}

void Refresher::request() {
  if (!running_) schedule(earliest_ - std::chrono::steady_clock::now());
}

void Refresher::schedule(std::chrono::nanoseconds delay) {
  if (stopped_) return;
  loop_.cancel(timer_);
  timer_ = loop_.after(delay, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->begin();
  });
}

void Refresher::begin() {
  if (stopped_ || running_) return;
  running_ = true;
  // In reverse order: connected servers come last in each part, and so are asked first.
  const auto connected_last = [this](std::vector<Address>& servers) {
    std::ranges::stable_partition(servers, [this](const Address& each) { return !servers_.ready(each); });
  };
  to_ask_.assign(options_.bootstrap_servers.rbegin(), options_.bootstrap_servers.rend());
  connected_last(to_ask_);
  bootstrap_left_ = to_ask_.size();
  std::vector<Address> others;
  for (const Node& node : metadata_.cluster().nodes)
    if (std::ranges::find(to_ask_, node.address) == to_ask_.end()) others.push_back(node.address);
  if (!others.empty())
    std::ranges::rotate(others, others.begin() + static_cast<std::ptrdiff_t>(random_.below(others.size())));
  connected_last(others);
  to_ask_.insert(to_ask_.end(), others.begin(), others.end());
  ask_next();
}

void Refresher::ask_next() {
  const Address server = std::move(to_ask_.back());
  to_ask_.pop_back();
  bootstrap_left_ = std::min(bootstrap_left_, to_ask_.size());
  auto done = [weak = weak_from_this()](Result<protocol::MetadataResponse, Error> response) {
    if (const auto self = weak.lock()) self->answered(std::move(response));
  };
  servers_.send(
      server, make_call<protocol::MetadataResponse>(metadata_request(std::vector<std::string>(), false),
                                                    {.timeout = options_.metadata_timeout}, std::move(done)));
}

void Refresher::answered(Result<protocol::MetadataResponse, Error> response) {
  if (stopped_) return;
  const auto fail = [this](Error error) {
    if (to_ask_.empty())
      end(unexpected(std::move(error)));
    else
      ask_next();
  };
  if (!response) return fail(std::move(response.error()));
  const auto code = protocol::error_from_wire(response->error_code);
  if (code == protocol::ErrorCode::kRebootstrapRequired) to_ask_.resize(bootstrap_left_);
  if (code != protocol::ErrorCode::kNone)
    return fail({Error::Kind::kCannotConnect, concat("Metadata failed with ", protocol::error_name(code))});
  // Servers that are starting know no nodes yet.
  if (response->brokers.empty()) return fail({Error::Kind::kCannotConnect, "the metadata contains no nodes"});
  const bool changed = metadata_.update(*response);
  if (changed && options_.on_nodes_changed) options_.on_nodes_changed(metadata_.cluster());
  end({});
}

void Refresher::end(Result<void, Error> result) {
  if (stopped_) return;  // by the observer
  running_ = false;
  if (result) {
    if (failures_ > 0) refresher_logger.info("A server of the cluster answers again");
    failures_ = 0;
  } else if (++failures_ == 1) {
    refresher_logger.warn("No server of the cluster answers (bootstrap servers ",
                          list_of(options_.bootstrap_servers), "), trying again: ", result.error());
  }
  const auto backoff = options_.refresh.delay(std::max(failures_, 1), random_);
  earliest_ = std::chrono::steady_clock::now() + backoff;
  schedule(result ? std::max(options_.metadata_max_age, backoff) : backoff);
  ended_(std::move(result));
}

void Refresher::stop() {
  stopped_ = true;
  loop_.cancel(timer_);
}

}  // namespace barnabas::client
