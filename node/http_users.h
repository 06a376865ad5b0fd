// The users of the HTTP endpoint: those of the broker, with the same passwords (admin.authentication=basic).
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/metadata_cache.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/scheduler.h"
#include "network/http/server.h"
#include "security/listener_login.h"

namespace barnabas::node {

// Knows the SCRAM users of the cluster, and those that the listeners know by PLAIN and OAUTHBEARER. Passwords
// are checked one after the other on the scheduler's pool, because each costs some milliseconds. An accepted
// one is remembered for ten seconds. Any thread; must outlive the scheduler's last callback.
class HttpUsers {
 public:
  HttpUsers(std::vector<std::shared_ptr<const security::ListenerLogin>> listeners, Scheduler& scheduler,
            const Clock& clock, Random& random);

  // `metadata` has the SCRAM users.
  void check(const broker::MetadataCache& metadata, std::string authorization, http::UserAnswer answer);

 private:
  struct Waiting {
    const broker::MetadataCache* metadata;
    std::string user;
    std::string password;
    http::UserAnswer answer;
  };

  std::optional<std::string> user_of_token(std::string_view token) const;
  bool is_right(const Waiting& login) const;
  void check_waiting();
  void refuse(http::UserAnswer answer);
  bool remembers(const Buffer& mark);
  Buffer mark_of(const std::string& user, const std::string& password) const;

  const std::vector<std::shared_ptr<const security::ListenerLogin>> listeners_;
  Scheduler& scheduler_;
  const Clock& clock_;
  Buffer key_;  // of the marks
  Mutex mutex_;
  std::map<Buffer, std::int64_t> accepted_ GUARDED_BY(mutex_);  // marks, and when each is forgotten
  std::deque<Waiting> waiting_ GUARDED_BY(mutex_);
  bool checks_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::node
