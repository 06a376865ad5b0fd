// The users of an HTTP server: those of Kafka's listeners, with the same passwords and tokens.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/scheduler.h"
#include "network/http/access.h"
#include "security/listener_login.h"

namespace barnabas::services {

// The listeners of one cluster. They have the same users for SCRAM.
struct Realm {
  std::string name;
  std::vector<std::shared_ptr<const security::ListenerLogin>> logins;
  bool operator==(const Realm&) const = default;
};
using Realms = std::vector<Realm>;

// Logs in with PLAIN, SCRAM or OAUTHBEARER, as a Kafka client would. Passwords are checked one after the
// other on the scheduler's pool, because each costs some milliseconds. An accepted one is remembered for ten
// seconds, while the realms stay the same. Any thread. Must be owned by a shared_ptr.
class Users : public std::enable_shared_from_this<Users> {
 public:
  // `realms` returns them as they are now. All three work while the scheduler runs.
  Users(std::function<Realms()> realms, Scheduler& scheduler, const Clock& clock);

  // See http::CheckUser.
  void check(std::string authorization, http::UserAnswer answer);

 private:
  struct Waiting {
    std::string user;
    std::string password;
    Buffer mark;  // of both
    http::UserAnswer answer;
  };
  struct Accepted {
    http::User user;
    std::int64_t until_ns = 0;
  };

  void check_waiting();
  void finish(http::User user, http::UserAnswer answer);
  http::User remembered(const Realms& realms, const Buffer& mark);

  const std::function<Realms()> realms_;
  Scheduler& scheduler_;
  const Clock& clock_;
  const Buffer key_;  // of the marks
  Mutex mutex_;
  Realms accepting_ GUARDED_BY(mutex_);
  std::map<Buffer, Accepted> accepted_ GUARDED_BY(mutex_);  // by mark
  std::deque<Waiting> waiting_ GUARDED_BY(mutex_);
  bool checks_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::services
