// `barnabas nodes` and `barnabas topic set-replicas`. The controller does the work; they ask and watch.
#include "client/admin/nodes.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <thread>

#include "client/admin/cluster.h"
#include "common/strings/byte_amount.h"
#include "common/strings/letter_case.h"
#include "tools/framework/print.h"
#include "tools/rpk/call.h"

namespace barnabas::tools::rpk {
namespace {

using client::MovePlan;
using client::NodeChange;
using client::NodeReport;

constexpr int kExitNotYet = 3, kExitCanceled = 4;
// How long a change may be stalled, or the cluster silent, before a command stops waiting.
constexpr std::chrono::seconds kNodesPatience(60);

// Only the active controller could answer, so a broker is asked why there is none.
void require_controller(AdminClient& admin) {
  const auto seen = admin.attempt(client::describe_cluster({.with_observations = true}));
  if (seen && !seen->quorum_outage.empty()) refuse(seen->quorum_outage);
}

// The outage may also begin during the request.
template <class T>
T ask_controller(AdminClient& admin, client::AdminCall<T> wanted) {
  require_controller(admin);
  try {
    return admin.call(std::move(wanted));
  } catch (const Failure& failure) {
    if (protocol::is_retriable(failure.code())) require_controller(admin);
    throw;
  }
}

// Asks for the state of the nodes again and again, also while the controller changes.
class NodeWatch {
 public:
  NodeWatch(const Call& call, AdminClient& admin) : admin_(admin) {
    if (call.has("timeout"))
      deadline_ =
          std::chrono::steady_clock::now() + std::chrono::seconds(call.number<std::uint32_t>("timeout", 0));
  }

  bool is_overdue() const { return std::chrono::steady_clock::now() >= deadline_; }

  NodeReport next() {
    for (const auto end = std::min(deadline_, std::chrono::steady_clock::now() + kNodesPatience);;) {
      std::this_thread::sleep_for(pause_);
      pause_ = std::min(pause_ * 5 / 4, std::chrono::milliseconds(2000));
      try {
        return admin_.call(client::describe_nodes());
      } catch (const Failure& failure) {
        if (!protocol::is_retriable(failure.code()) || std::chrono::steady_clock::now() >= end) throw;
      }
    }
  }

  // Prints to standard error, unless the line repeats the last one.
  void show(const std::string& line) {
    if (std::exchange(shown_, line) != line) print_error_line(for_terminal(line));
  }

 private:
  AdminClient& admin_;
  client::Time deadline_ = client::Time::max();
  std::chrono::milliseconds pause_{100};
  std::string shown_;
};

std::int32_t node_argument(const Call& call) {
  const std::int32_t id = parse_number<std::int32_t>(call.arguments().front()).value_or(-1);
  if (id < 0) refuse(concat("'", call.arguments().front(), "' is not the id of a node"));
  return id;
}

std::int64_t throttle_in(const std::string& text) {
  const auto rate = parse_byte_amount(text, NodeChange::kMaxThrottle);
  if (!rate) refuse(concat("the throttle must be bytes per second, from 0 to 1024GiB, not '", text, "'"));
  return *rate;
}

std::string known_bytes(std::int64_t bytes) {
  return bytes < 0 ? "-" : byte_amount_text(bytes);
}

std::string moves_text(std::int32_t moves, std::int64_t bytes) {
  return concat(moves, moves == 1 ? " move" : " moves", bytes < 0 ? "" : " with " + byte_amount_text(bytes));
}

std::string progress_text(const NodeReport::RunningChange& change) {
  std::string text = lower_case(client::node_change_name(change.change));
  std::ranges::replace(text, '_', '-');
  if (change.node_id >= 0) text += concat(" ", change.node_id);
  if (!change.topic.empty()) text += concat(" ", change.topic, " to ", change.replication_factor);
  text += concat(change.is_automatic ? " (automatic): " : ": ",
                 moves_text(change.moves_left, change.bytes_left), " left");
  if (change.throttle > 0) text += concat(", at most ", byte_amount_text(change.throttle), "/s");
  return concat(text, change.obstacle.empty() ? "." : ". Stalled: ", change.obstacle);
}

Row node_status_row(const NodeReport::NodeStatus& one) {
  std::vector<std::string_view> roles;
  if (one.is_broker) roles.emplace_back("broker");
  if (one.is_voter) roles.emplace_back(one.is_active_controller ? "active-controller" : "voter");
  return {concat(one.node_id),
          concat(one.is_alive ? "up" : "down", one.is_leaving ? ",leaving" : "",
                 one.set_aside_for.empty() ? "" : ",set-aside"),
          roles.empty() ? "observer" : joined(roles),
          one.rack.empty() ? "-" : one.rack,
          concat(one.replicas),
          concat(one.in_sync_replicas),
          concat(one.leaders),
          known_bytes(one.bytes),
          known_bytes(one.free_bytes),
          one.stop_risks.empty() ? "yes" : "no"};
}

void print_planned_moves(const MovePlan& plan) {
  if (plan.moves.empty()) return;
  std::vector<Row> rows{{"TOPIC", "PARTITION", "FROM", "TO", "COPIES"}};
  for (const auto& one : plan.moves)
    rows.push_back({one.topic, concat(one.partition), joined(one.old_replicas), joined(one.new_replicas),
                    known_bytes(one.bytes_to_copy)});
  print_columns(rows);
  if (const auto more = plan.move_count - std::ssize(plan.moves); more > 0) print_line("and ", more, " more");
}

struct ChangeOutcome {
  std::string_view name, sentence;
  int exit_code = 0;
};

// For a change that has ended, and that the controller has therefore forgotten.
bool has_reached_goal(AdminClient& admin, NodeChange change, const MovePlan& plan, const NodeReport& report) {
  // A removal outlasts a cancellation once the node has lost its vote.
  if (report.cancel_count != plan.cancel_count)
    return change.kind == NodeChange::Kind::kRemove &&
           std::ranges::count(report.nodes, change.node, &NodeReport::NodeStatus::node_id) == 0;
  if (change.kind != NodeChange::Kind::kSetReplicas) return true;
  // Another factor may have replaced this one. The plan also has the topic's moves for other changes.
  change.is_dry_run = true;
  const MovePlan rest = admin.call(client::change_nodes(change));
  return std::ranges::all_of(
      rest.moves, [](const auto& one) { return one.old_replicas.size() == one.new_replicas.size(); });
}

ChangeOutcome await_node_change(AdminClient& admin, NodeWatch& watch, const NodeChange& change,
                                const MovePlan& plan) {
  const auto is_own = [&change](const NodeReport::RunningChange& one) {
    return one.change == std::to_underlying(change.kind) && one.node_id == change.node &&
           one.topic == change.topic;
  };
  std::int64_t bytes_left = 0;
  for (auto advanced = std::chrono::steady_clock::now();;) {
    const NodeReport report = watch.next();
    const auto own = std::ranges::find_if(report.changes, is_own);
    if (own == report.changes.end()) {
      if (has_reached_goal(admin, change, plan, report)) return {"DONE", "Done."};
      return {"CANCELED", "The change was canceled or replaced.", kExitCanceled};
    }
    watch.show(progress_text(*own));
    const auto now = std::chrono::steady_clock::now();
    if (own->obstacle.empty() || own->bytes_left < bytes_left) advanced = now;
    bytes_left = own->bytes_left;
    if (!watch.is_overdue() && now - advanced < kNodesPatience) continue;
    if (own->obstacle.empty())
      return {"RUNNING", "The change still runs; see barnabas nodes status.", kExitNotYet};
    return {"STALLED", "The change is stalled. It continues when it can, unless you cancel it.", kExitNotYet};
  }
}

void print_sentences(const std::vector<std::string>& sentences) {
  for (const std::string& sentence : sentences) print_line(for_terminal(sentence));
}

int print_change_outcome(const Call& call, const MovePlan& plan, const ChangeOutcome& outcome) {
  json::Value object = client::move_plan_json(plan);
  object["outcome"] = outcome.name;
  print_line(call.wants_json() ? json::print(object) : std::string(outcome.sentence));
  return outcome.exit_code;
}

int run_node_change(const Call& call, NodeChange change) {
  change.is_dry_run = call.has("dry-run");
  if (call.has("throttle")) change.throttle = throttle_in(call.value("throttle"));
  AdminClient admin(call.admin());
  NodeWatch watch(call, admin);
  const MovePlan plan = ask_controller(admin, client::change_nodes(change));
  if (!call.wants_json()) {
    if (change.is_dry_run) print_planned_moves(plan);
    print_line("The plan has ", moves_text(plan.move_count, plan.bytes_to_copy), ".");
    print_sentences(plan.notes);
  }
  if (change.is_dry_run) return print_change_outcome(call, plan, {"PLANNED", "Nothing was changed."});
  if (call.has("no-wait"))
    return print_change_outcome(call, plan, {"RUNNING", "barnabas nodes status shows the progress."});
  return print_change_outcome(call, plan, await_node_change(admin, watch, change, plan));
}

int steer_node_changes(const Call& call, const NodeChange& change) {
  AdminClient admin(call.admin());
  const MovePlan plan = ask_controller(admin, client::change_nodes(change));
  if (!call.wants_json()) print_sentences(plan.notes);
  return print_change_outcome(call, plan, {"DONE", "Done."});
}

}  // namespace

int nodes_status(const Call& call) {
  AdminClient admin(call.admin());
  const NodeReport report = ask_controller(admin, client::describe_nodes());
  if (call.wants_json()) {
    print_line(json::print(client::node_report_json(report)));
    return 0;
  }
  std::vector<Row> rows{
      {"NODE", "STATE", "ROLES", "RACK", "REPLICAS", "IN-SYNC", "LEADERS", "SIZE", "FREE", "SAFE-TO-STOP"}};
  std::vector<std::string> sentences;
  for (const auto& one : report.nodes) {
    rows.push_back(node_status_row(one));
    if (!one.set_aside_for.empty())
      sentences.push_back(concat("Node ", one.node_id, " is set aside: ", one.set_aside_for));
  }
  for (const auto& change : report.changes) sentences.push_back(progress_text(change));
  print_columns(rows);
  print_sentences(sentences);
  return 0;
}

int nodes_safe_to_stop(const Call& call) {
  const std::int32_t id = node_argument(call);
  AdminClient admin(call.admin());
  NodeWatch watch(call, admin);
  const bool waits = call.has("wait") || call.has("timeout");
  for (;;) {
    const NodeReport report = waits ? watch.next() : ask_controller(admin, client::describe_nodes());
    const auto own = std::ranges::find(report.nodes, id, &NodeReport::NodeStatus::node_id);
    if (own == report.nodes.end()) refuse(concat("the cluster has no node ", id));
    const bool is_safe = own->stop_risks.empty();
    if (!is_safe && waits && !watch.is_overdue()) {
      watch.show("Waiting: " + joined(own->stop_risks, " "));
      continue;
    }
    if (call.wants_json()) {
      print_line(json::print(client::node_status_json(*own)));
    } else {
      print_sentences(own->stop_risks);
      print_sentences(own->stop_notes);
      print_line("Node ", id, is_safe ? " is" : " is not", " safe to stop",
                 is_safe && !own->stop_notes.empty() ? ", apart from these effects." : ".");
    }
    return is_safe ? 0 : kExitNotYet;
  }
}

int nodes_rebalance(const Call& call) {
  return run_node_change(call, {.kind = NodeChange::Kind::kRebalance});
}

int nodes_remove(const Call& call) {
  return run_node_change(call, {.kind = NodeChange::Kind::kRemove, .node = node_argument(call)});
}

int nodes_cancel(const Call& call) {
  return steer_node_changes(call, {.kind = NodeChange::Kind::kCancel});
}

int nodes_throttle(const Call& call) {
  return steer_node_changes(
      call, {.kind = NodeChange::Kind::kThrottle, .throttle = throttle_in(call.arguments().front())});
}

int topic_set_replicas(const Call& call) {
  const auto replicas = call.number<std::int16_t>("replicas", 0);
  if (replicas < 1) refuse("--replicas must be at least 1");
  return run_node_change(
      call,
      {.kind = NodeChange::Kind::kSetReplicas, .topic = call.arguments().front(), .replicas = replicas});
}

}  // namespace barnabas::tools::rpk
