// A registry without a cluster: the records of each reply go straight into its state.
#pragma once

#include "network/http/router.h"
#include "network/http/urls.h"
#include "services/registry/routes/routes.h"

namespace barnabas::registry {

class LocalRegistry {
 public:
  LocalRegistry() {
    for (const Route& route : all_routes())
      router_.add({route.method, route.path, {}, {}, [](http::RequestPtr, http::Responder) {}});
  }

  // `line` is "GET /subjects?deleted=true". Returns the body, or the error's code and message.
  std::string ask(std::string_view line, const std::string& body = {}, const std::string& user = {}) {
    const std::string_view method = line.substr(0, line.find(' '));
    const std::string_view target = line.substr(std::min(method.size() + 1, line.size()));
    const std::string_view path = target.substr(0, target.find('?'));
    auto match = router_.match(method, path);
    auto query = http::parse_query(target.substr(std::min(path.size() + 1, target.size())));
    if (match.route == nullptr || match.broken_path || !query) return "404";
    const http::Request request{.method = std::string(method),
                                .path = std::string(path),
                                .parameters = std::move(match.parameters),
                                .query = std::move(*query),
                                .body = body,
                                .user = user};
    const Route& route = all_routes()[static_cast<std::size_t>(match.route - router_.routes().data())];
    const auto reply = answer(route, request, state, options, "cluster");
    if (!reply) return concat(static_cast<int>(reply.error().code), " ", reply.error().message);
    for (const Record& record : reply->records) skipped += write(record);
    return reply->body;
  }

  // Returns why the record is skipped.
  std::string write(const Record& record) {
    log.push_back(record);
    return state.apply(record.key, record.value, std::ssize(log) - 1, 0);
  }

  // What compaction leaves of the log.
  Records compacted() const {
    Records kept;
    for (const Record& record : log) {
      std::erase_if(kept, [&record](const Record& one) { return one.key == record.key; });
      if (record.value) kept.push_back(record);
    }
    return kept;
  }

  State state;
  Options options;
  Records log;
  std::string skipped;  // the reasons for which records of replies were skipped

 private:
  http::Router router_;
};

}  // namespace barnabas::registry
