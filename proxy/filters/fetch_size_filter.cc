// A response that the guards read stays in memory as a whole until its client has taken it. So the broker is
// asked for less; consumers then fetch more often.
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

class FetchSizeFilter final : public Filter {
 public:
  explicit FetchSizeFilter(bool reads_all_responses) : reads_all_(reads_all_responses) {}

  bool begin(FilterContext& context) override { return context.api == protocol::ApiKey::kFetch; }

  void on_request(FilterContext& context, Message& request) override {
    constexpr std::int16_t kFirstWithTopicIds = 13;
    constexpr std::int64_t kMaxBytes = 4 << 20;
    const bool has_names = !context.prefix().empty() && context.version < kFirstWithTopicIds;
    const bool opens_session = request["session_epoch"].number() == 0;
    if (!reads_all_ && !has_names && !opens_session && !context.has_refused_items()) return;
    for (const Field& bytes : {request["min_bytes"], request["max_bytes"]}) {
      if (bytes.number() <= kMaxBytes) continue;
      bytes.set(kMaxBytes);
      request.is_changed = true;
    }
  }

 private:
  const bool reads_all_;
};

}  // namespace

FilterPtr make_fetch_size_filter(bool reads_all_responses) {
  return std::make_unique<FetchSizeFilter>(reads_all_responses);
}

}  // namespace barnabas::proxy
