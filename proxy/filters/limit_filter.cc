// Holds the clients of each limit to its amounts, over all their connections.
#include <algorithm>
#include <map>
#include <utility>

#include "common/strings/text.h"
#include "proxy/filters/filters.h"

namespace barnabas::proxy {
namespace {

using protocol::ApiKey;
using std::chrono::milliseconds;

constexpr std::int64_t kSecondNs = 1'000'000'000;

// The use of one amount. Up to a second of it can be saved. Any thread.
class Budget {
 public:
  // The time until the clients are within their limit again.
  std::int64_t debt_ns(std::int64_t now_ns) const { return std::max(paid_at_ns_.load(), now_ns) - now_ns; }
  // Returns false, and uses nothing, if the debt would be above `debt_max_ns`.
  bool use(std::size_t used, std::int64_t amount, std::int64_t now_ns, std::int64_t debt_max_ns) {
    const std::int64_t cost_ns = static_cast<std::int64_t>(used) * kSecondNs / amount;
    std::int64_t before = paid_at_ns_.load(), after = 0;
    do {
      after = std::max(before, now_ns - kSecondNs) + cost_ns;
      if (after - now_ns > debt_max_ns) return false;
    } while (!paid_at_ns_.compare_exchange_weak(before, after));
    return true;
  }
  void give_back(std::size_t used, std::int64_t amount) {
    paid_at_ns_ -= static_cast<std::int64_t>(used) * kSecondNs / amount;
  }

 private:
  std::atomic<std::int64_t> paid_at_ns_{INT64_MIN};
};

// Of the clients that share a rule's amounts.
struct Account {
  const LimitRule* rule = nullptr;
  Budget in, out, connections;
  std::atomic<std::int64_t> abandoned = 0;  // Produce requests of the current debt that were not repeated yet

  bool take_abandoned() {
    std::int64_t count = abandoned.load();
    while (count > 0 && !abandoned.compare_exchange_weak(count, count - 1)) {
    }
    return count > 0;
  }
};
using Accounts = std::vector<std::shared_ptr<Account>>;

// A note of a connection.
struct HasProduced {
  bool value = false;
};

class LimitFilter final : public Filter {
 public:
  LimitFilter(const std::vector<LimitRule>& rules, const Clock& clock) : rules_(rules), clock_(clock) {}

  // A request waits for the debt that is there already, so that a new connection does not avoid the pause.
  bool begin(FilterContext& context) override {
    Client& client = *context.client;
    if (!client.has_logged_in) return false;
    if (client.notes.find<Accounts>() == nullptr) {
      client.notes.get<Accounts>() = accounts_of(context);
      if (client.live && client.is_new) count_connection(context);
    }
    const milliseconds wait = context.api == ApiKey::kProduce ? admit_produce(context) : debt(context);
    if (client.live)
      context.throttle = wait;
    else
      context.delay = std::max(context.delay, wait);
    return false;
  }
  bool wants_response(FilterContext& context) override {
    if (is_fetch(context))
      for (const auto& account : context.client->notes.get<Accounts>())
        use(context, account->out, *account->rule, kMaxDebtNs);
    return debt(context).count() > 0;
  }
  void on_response(FilterContext& context, Message& response) override {
    name_throttle(response, debt(context));
  }

 private:
  static constexpr std::int64_t kMaxDebtNs = INT64_MAX / 2;
  // As long as a broker remembers the use of a quota. Repeated requests add no debt beyond it.
  static constexpr std::int64_t kRememberedNs = 11 * kSecondNs;
  static constexpr std::size_t kFirstSweep = 1000;

  static bool is_fetch(const FilterContext& context) {
    return context.api == ApiKey::kFetch || context.api == ApiKey::kShareFetch;
  }

  milliseconds debt(FilterContext& context) const {
    if (!is_fetch(context) && context.api != ApiKey::kProduce) return {};
    const std::int64_t now = clock_.monotonic_ns();
    std::int64_t longest = 0;
    for (const auto& account : context.client->notes.get<Accounts>())
      if (!account->rule->reports_only)
        longest = std::max(longest, (is_fetch(context) ? account->out : account->in).debt_ns(now));
    return milliseconds(longest / 1'000'000);
  }

  // Returns false if the bytes were not counted.
  bool use(FilterContext& context, Budget& budget, const LimitRule& rule, std::int64_t debt_max_ns) const {
    const std::int64_t now = clock_.monotonic_ns();
    const std::int64_t amount = is_fetch(context) ? rule.bytes_out : rule.bytes_in;
    const std::size_t bytes = is_fetch(context) ? context.response_bytes : context.request_bytes;
    if (amount == 0) return false;
    // Without pauses, a debt would grow for ever.
    const bool is_counted = budget.use(bytes, amount, now, rule.reports_only ? 0 : debt_max_ns);
    if (!is_counted || budget.debt_ns(now) > 0)
      context.audit(
          {.event = "request", .result = rule.reports_only ? "reported" : "throttled", .rule = rule.text});
    return is_counted;
  }

  // Counts the request, and returns how long it waits. A producer that has timed out repeats its request on a
  // new connection. That one does not wait, as at a broker, since it would time out again.
  milliseconds admit_produce(FilterContext& context) const {
    const bool is_first = !std::exchange(context.client->notes.get<HasProduced>().value, true);
    std::int64_t longest = 0;
    Accounts charged;
    for (const auto& account : context.client->notes.get<Accounts>()) {
      const LimitRule& rule = *account->rule;
      const std::int64_t debt_ns = rule.reports_only ? 0 : account->in.debt_ns(clock_.monotonic_ns());
      if (debt_ns == 0 && account->abandoned.load() > 0) account->abandoned = 0;
      const bool is_repeated = is_first && account->take_abandoned();
      if (!is_repeated) longest = std::max(longest, debt_ns);
      if (use(context, account->in, rule, is_repeated ? kRememberedNs : kMaxDebtNs))
        charged.push_back(account);
    }
    if (longest > 0) {
      context.abandon = [charged = std::move(charged), bytes = context.request_bytes] {
        for (const auto& account : charged) {
          account->in.give_back(bytes, account->rule->bytes_in);
          ++account->abandoned;
        }
      };
    }
    return milliseconds(longest / 1'000'000);
  }

  void count_connection(FilterContext& context) const {
    for (const auto& account : context.client->notes.get<Accounts>()) {
      const LimitRule& rule = *account->rule;
      if (rule.connections == 0 || account->connections.use(1, rule.connections, clock_.monotonic_ns(), 0))
        continue;
      context.audit(
          {.event = "connection", .result = rule.reports_only ? "reported" : "refused", .rule = rule.text});
      if (rule.reports_only) continue;
      context.closes = concat("too many new connections for the limit '", rule.text, "'");
      return;
    }
  }

  Accounts accounts_of(const FilterContext& context) {
    Accounts found;
    const MutexLock lock(mutex_);
    if (accounts_.size() >= next_sweep_) sweep();
    for (const LimitRule& rule : rules_) {
      if (!matches(rule.principal, context.who.principal) || !matches(rule.tenant, context.prefix()))
        continue;
      const std::string_view owner = rule.per == LimitRule::Per::kPrincipal ? context.who.principal
                                     : rule.per == LimitRule::Per::kTenant  ? context.prefix()
                                     : rule.per == LimitRule::Per::kAddress ? context.who.address
                                                                            : std::string_view();
      auto& account = accounts_[{&rule, std::string(owner)}];
      if (!account) {
        account = std::make_shared<Account>();
        account->rule = &rule;
      }
      found.push_back(account);
    }
    return found;
  }

  // Forgets the accounts that have no connection and have not been used for a second.
  void sweep() REQUIRES(mutex_) {
    std::erase_if(accounts_, [then = clock_.monotonic_ns() - kSecondNs](const auto& entry) {
      const Account& account = *entry.second;
      return entry.second.use_count() == 1 && account.in.debt_ns(then) == 0 &&
             account.out.debt_ns(then) == 0 && account.connections.debt_ns(then) == 0;
    });
    next_sweep_ = std::max(kFirstSweep, accounts_.size() * 2);
  }

  const std::vector<LimitRule>& rules_;
  const Clock& clock_;
  Mutex mutex_;
  std::map<std::pair<const LimitRule*, std::string>, std::shared_ptr<Account>> accounts_ GUARDED_BY(mutex_);
  std::size_t next_sweep_ GUARDED_BY(mutex_) = kFirstSweep;
};

}  // namespace

FilterPtr make_limit_filter(const std::vector<LimitRule>& rules, const Clock& clock) {
  return std::make_unique<LimitFilter>(rules, clock);
}

}  // namespace barnabas::proxy
