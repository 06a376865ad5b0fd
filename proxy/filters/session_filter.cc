// A request within a fetch session reads topics that it does not name, so that no filter can check them. Here
// a session continues only on the connection that has opened it, and holds no topic that was refused.
#include <algorithm>
#include <deque>

#include "common/strings/text.h"
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;

// Of one connection. A client whose session is forgotten opens a new one.
class OpenSessions {
 public:
  bool has(const std::string& key) const { return std::ranges::find(keys_, key) != keys_.end(); }
  void add(std::string key) {
    if (has(key)) return;
    if (keys_.size() == kMaxSessions) keys_.pop_front();
    keys_.push_back(std::move(key));
  }

 private:
  static constexpr std::size_t kMaxSessions = 64;
  std::deque<std::string> keys_;
};

struct OpensSession {};

class SessionFilter final : public Filter {
 public:
  bool begin(FilterContext& context) override {
    return context.api == ApiKey::kFetch || context.api == ApiKey::kShareFetch;
  }

  void on_request(FilterContext& context, Message& request) override {
    OpenSessions& sessions = context.client->notes.get<OpenSessions>();
    if (context.api == ApiKey::kShareFetch) {
      const std::int64_t epoch = request["share_session_epoch"].number();
      std::string key = concat(request["group_id"].view(), '\0', request["member_id"].view());
      if (epoch > kOpens && !sessions.has(key))
        context.refuse_all({protocol::ErrorCode::kShareSessionNotFound});
      if (epoch == kOpens) sessions.add(std::move(key));
      return;
    }
    const Field id = request["session_id"], epoch = request["session_epoch"];
    const bool is_own = id.number() == 0 || sessions.has(std::to_string(id.number()));
    if (epoch.number() != kOpens && epoch.number() != kWithoutSession) {
      // The client then names all its topics again.
      if (!is_own || context.has_refused_items())
        context.refuse_all({protocol::ErrorCode::kFetchSessionIdNotFound});
      return;
    }
    if (!is_own) {
      id.set(0);  // the broker would close that session
      request.is_changed = true;
    }
    if (context.has_refused_items()) epoch.set(kWithoutSession);
    if (epoch.number() == kOpens) context.notes.get<OpensSession>();
  }

  bool wants_response(FilterContext& context) override {
    return context.notes.find<OpensSession>() != nullptr;
  }
  void on_response(FilterContext& context, Message& response) override {
    context.client->notes.get<OpenSessions>().add(std::to_string(response["session_id"].number()));
  }

 private:
  static constexpr std::int64_t kOpens = 0, kWithoutSession = -1;  // epochs
};

}  // namespace

FilterPtr make_session_filter() {
  return std::make_unique<SessionFilter>();
}

}  // namespace barnabas::proxy
