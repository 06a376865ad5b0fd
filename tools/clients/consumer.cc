#include "tools/clients/consumer.h"

namespace barnabas::tools {
namespace {

client::ConsumerOptions options_of(const ConsumerSettings& settings) {
  client::ConsumerOptions options = static_cast<const client::ConsumerOptions&>(settings);
  options.request_timeout = settings.connection.request_timeout;
  options.retry_backoff = settings.connection.retry_backoff;
  return options;
}

}  // namespace

Consumer::Consumer(ConsumerSettings settings)
    : settings_(std::move(settings)),
      cluster_(settings_.connection),
      fetching_(settings_.connection),
      consumer_(cluster_.sender(), fetching_.sender(), options_of(settings_), [this] { wakes_.push(true); }) {
}

client::CommittedOffsets Consumer::to_commit(const Positions& positions) const {
  client::CommittedOffsets offsets;
  for (const auto& [partition, offset] : positions)
    offsets[partition] = consumer_.to_commit(partition, offset);
  return offsets;
}

std::size_t Consumer::poll(Time deadline, client::SeeRecord see) {
  for (;;) {
    while (wakes_.pop({})) {
    }
    const auto count = consumer_.read(see);
    if (!count) throw failure_of(count.error());
    if (*count > 0 || !wakes_.pop(deadline)) return *count;
    if (std::chrono::steady_clock::now() >= deadline) return 0;
  }
}

}  // namespace barnabas::tools
