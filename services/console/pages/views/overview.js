// Health, plots, brokers, the quorum, and changes of the nodes.
import { ApiError, endpoint, optional, own, v3 } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { counted, integer, size, sum, UNKNOWN } from "../lib/format.js";
import { nodesPart, planDialog, runningChanges } from "../lib/moves.js";
import { href } from "../lib/page.js";
import { historyPlots } from "../lib/plot.js";
import { table } from "../lib/table.js";
import { action, badge, heading, notice, section, stats, time } from "../lib/widgets.js";

/** @typedef {import("../lib/page.js").Page} Page */

/** @param {Findings} findings */
function health({ data, unchecked, omitted_count: omitted }) {
  const problems = data.filter((one) => one.severity !== "NOTE");
  const [first] = problems;
  const link = h("a", { href: href(["doctor"]) }, "Open the doctor");
  if (first) {
    const count = h("strong", "", `${counted(problems.length + omitted, "problem")}.`);
    const cure = first.check === "lost-quorum" ? `${first.cure} ` : "";
    return notice(first.severity === "ERROR" ? "bad" : "warn", count, ` ${first.summary} ${cure}`, link);
  }
  if (unchecked[0]) return notice("warn", h("strong", "", "Health unknown."), ` ${unchecked[0].reason} `, link);
  if (data[0])
    return notice("", h("strong", "", `${counted(data.length + omitted, "note")}.`), ` ${data[0].summary} `, link);
  return notice("good", h("strong", "", "Healthy."), " All brokers respond, and the doctor has no findings.");
}

/** @param {Page} page */
async function loadNodes(page) {
  let isStale = false; // Without a controller, nobody fences a dead broker.
  const askedQuorum = page.get(own("quorum")).catch((error) => {
    isStale = error instanceof ApiError && error.status === 503;
    throw error;
  });
  /** @type {[List<Broker> | null, List<BrokerLogDirs> | null, Quorum | null, List<unknown> | null, List<unknown> | null]} */
  const [registered, dirs, quorum, topics, groups] = await Promise.all([
    optional(page.get(own("brokers"))),
    optional(page.get(own("log-dirs"))),
    optional(askedQuorum),
    optional(page.get(own("topics"), { internal: false, page_size: 1 })),
    optional(page.get(own("groups"), { page_size: 1 })),
  ]);
  /** @type {List<Broker>} Brokers before Kafka 4.0 list only the active ones. */
  const { data } = registered ?? (await page.get(v3("brokers")));
  const brokers = data.map((broker) => {
    const known = dirs?.data.find((one) => one.broker_id === broker.broker_id)?.log_dirs;
    return {
      ...broker,
      replicas: known ? sum(known.map((one) => one.replicas?.length ?? null)) : null,
      bytes: known ? sum(known.map((one) => one.size_bytes)) : null,
      free: known ? sum(known.map((one) => one.usable_bytes)) : null,
    };
  });
  return { brokers, quorum, isStale, topics: topics?.total_count ?? null, groups: groups?.total_count ?? null };
}

/**
 * @param {Page} page
 * @param {Quorum} quorum
 */
function quorumTable(page, quorum) {
  const rows = [
    ...quorum.voters.map((one) => ({ ...one, role: one.node_id === quorum.leader_id ? "Leader" : "Voter" })),
    ...quorum.observers.map((one) => ({ ...one, role: "Observer" })),
  ];
  return table(page, "quorum", rows, [
    { label: "Node", cell: (row) => String(row.node_id) },
    { label: "Role", cell: (row) => badge(row.role, row.role === "Leader" ? "good" : "") },
    { label: "Last fetch", cell: (row) => time(row.last_fetch_at) },
    { label: "End offset", cell: (row) => integer(row.log_end_offset), look: "number" },
    { label: "Lag", cell: (row) => integer(row.lag), look: "number" },
  ]);
}

/**
 * @param {Page} page
 * @param {number} id
 */
function removeButton(page, id) {
  const text = h("p", "", "Its replicas move to other brokers. Then it loses its vote and its registration.");
  const open = () => planDialog(page, `Remove node ${id}`, own("nodes:remove"), text, () => ({ node_id: id }));
  return action("nodes", "Remove", open, "quiet risky", `node ${id}`);
}

/**
 * @param {Page} page
 * @param {NodeReport} report
 */
function balance(page, { nodes, changes }) {
  if (nodes.length === 1) return runningChanges(page, changes);
  const text = h("p", "", "Spreads replicas, bytes and leaders evenly over the racks and brokers.");
  const rebalance = () => planDialog(page, "Rebalance", own("nodes:rebalance"), text);
  /** @param {NodeStatus} row */
  const state = (row) => [
    row.is_alive ? badge("Up", "good") : badge("Down", "bad"),
    row.is_leaving && badge("Leaving", "warn"),
    row.set_aside_for && [badge("Set aside", "warn"), h("div", "muted", row.set_aside_for)],
  ];
  /** @param {NodeStatus} row */
  const safety = (row) => [
    row.is_safe_to_stop ? badge("Yes", row.stop_notes.length > 0 ? "warn" : "good") : badge("No", "bad"),
    [...row.stop_risks, ...row.stop_notes].map((line) => h("div", "muted", line)),
  ];
  const list = table(page, "nodes", nodes, [
    { label: "Node", cell: (row) => String(row.node_id) },
    { label: "State", cell: state },
    { label: "Safe to stop", cell: safety, look: "text" },
    {
      label: "In sync",
      cell: (row) => `${integer(row.in_sync_count)} of ${integer(row.replicas_count)}`,
      look: "number",
    },
    { label: "Leaders", cell: (row) => integer(row.leaders_count), look: "number" },
    { label: "", cell: (row) => removeButton(page, row.node_id), look: "buttons" },
  ]);
  return [
    section("Nodes", list, h("div", "toolbar", action("nodes", "Rebalance", rebalance))),
    runningChanges(page, changes),
  ];
}

/** @param {Page} page */
export function view(page) {
  const figures = h("div", { hidden: true });
  /** @param {Awaited<ReturnType<typeof loadNodes>>} nodes */
  const show = ({ brokers, quorum, isStale, topics, groups }) => {
    const active = brokers.filter((one) => !one.is_fenced);
    /** @param {Broker} row */
    const state = (row) => {
      if (row.is_fenced) return badge("Fenced", "bad");
      return isStale ? badge("Unknown", "warn") : badge("Active", "good");
    };
    figures.hidden = false;
    figures.replaceChildren(
      stats(
        ["Active brokers", isStale ? UNKNOWN : `${active.length} of ${brokers.length}`],
        ["Topics", integer(topics)],
        ["Groups", integer(groups)],
        ["Replicas", integer(sum(active.map((one) => one.replicas)))],
        ["Size of logs", size(sum(active.map((one) => one.bytes)))],
      ),
    );
    const list = table(page, "brokers", brokers, [
      {
        label: "Broker",
        cell: (row) => h("a", { href: href(["brokers", String(row.broker_id)]) }, `Broker ${row.broker_id}`),
      },
      { label: "State", cell: state },
      { label: "Address", cell: (row) => (row.host === null ? UNKNOWN : h("code", "", `${row.host}:${row.port}`)) },
      { label: "Rack", cell: (row) => row.rack ?? UNKNOWN },
      { label: "Replicas", cell: (row) => integer(row.replicas), look: "number" },
      { label: "Size", cell: (row) => size(row.bytes), look: "number" },
      { label: "Free space", cell: (row) => size(row.free), look: "number" },
    ]);
    return [
      section("Brokers", list),
      quorum && section(`Quorum, epoch ${quorum.leader_epoch}`, quorumTable(page, quorum)),
    ];
  };
  return [
    heading("Overview", { actions: h("span", "muted", "Cluster ", h("code", "", endpoint.cluster)) }),
    page.part(() => page.get(own("findings")), health, 10),
    figures,
    historyPlots(page, {}),
    page.part(() => loadNodes(page), show, 10),
    nodesPart(page, (report) => balance(page, report)),
  ];
}
