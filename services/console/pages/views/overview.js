// Health, plots, brokers, the quorum, and changes of the nodes.
import { ApiError, endpoint, optional, own, v3 } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { counted, integer, NONE, size, sum, UNKNOWN } from "../lib/format.js";
import { nodesPart, planDialog, runningChanges } from "../lib/moves.js";
import { href } from "../lib/page.js";
import { historyPlots } from "../lib/plot.js";
import { table } from "../lib/table.js";
import { action, badge, heading, notice, section, stats, time } from "../lib/widgets.js";

/** @typedef {import("../lib/page.js").Page} Page */

const SHOWN_PROBLEMS = 4;

/**
 * What is broken comes first, and then what is at risk.
 * @param {Findings} findings
 */
function health({ data, unchecked, omitted_count: omitted }) {
  const link = () => h("a", { href: href(["doctor"]) }, "Open the doctor");
  /** @type {(tone: "" | "warn" | "bad", title: string, texts: string[], more?: number) => Child} */
  const line = (tone, title, texts, more = 0) => {
    const rest = texts.slice(SHOWN_PROBLEMS).length + more;
    const text = `${texts.slice(0, SHOWN_PROBLEMS).join(" ")}${rest > 0 ? ` There ${rest > 1 ? "are" : "is"} ${rest} more.` : ""}`;
    return texts.length > 0 && notice(tone, h("strong", "", title), ` ${text} `, link());
  };
  /** @param {Consequence["severity"]} severity */
  const having = (severity) => data.filter((one) => one.severity === severity);
  const broken = having("ERROR").flatMap((one) => [
    one.check === "lost-quorum" ? `${one.summary} ${one.cure}` : one.summary,
    ...one.consequences.filter((effect) => effect.severity === "ERROR").map((effect) => effect.summary),
  ]);
  const [risks, notes] = [having("WARNING"), having("NOTE")].map((all) => all.map((one) => one.summary));
  const unknown = unchecked.map(({ subject }) => subject).join(", ");
  const lines = [
    line("bad", "Broken.", broken),
    line("warn", "At risk.", risks ?? [], omitted),
    unchecked[0] && line("warn", "Health unknown.", [`Not checked: ${unknown}. ${unchecked[0].reason}`]),
  ].filter(Boolean);
  if (lines.length > 0) return lines;
  if (notes?.[0]) return line("", `${counted(data.length + omitted, "note")}.`, [notes[0]]);
  return notice("good", h("strong", "", "Healthy."), " All brokers respond, and the doctor has no findings.");
}

/**
 * A figure that cannot be read must not hide the others. The text says why it is missing.
 * @template T
 * @param {Promise<T>} request
 * @returns {Promise<T | string | null>} Null as with `optional`.
 */
const orReason = (request) =>
  optional(request).catch((error) => {
    if (error instanceof ApiError && error.status >= 500) return error.message;
    throw error;
  });

/**
 * @template T
 * @param {T | string | null} answer
 */
const known = (answer) => (typeof answer === "string" ? null : answer);

/** @param {Page} page */
async function loadNodes(page) {
  /** @type {[List<Broker> | string | null, List<BrokerLogDirs> | string | null, Quorum | string | null, ...(List<unknown> | string | null)[]]} */
  const [registered, dirs, quorum, ...lists] = await Promise.all([
    orReason(page.get(own("brokers"))),
    orReason(page.get(own("log-dirs"))),
    orReason(page.get(own("quorum"))),
    orReason(page.get(own("topics"), { internal: false, page_size: 1 })),
    orReason(page.get(own("groups"), { page_size: 1 })),
  ]);
  /** @type {List<Broker>} Brokers before Kafka 4.0 list only the active ones. */
  const { data } = known(registered) ?? (await page.get(v3("brokers")));
  const brokers = data.map((broker) => {
    const own = known(dirs)?.data.find((one) => one.broker_id === broker.broker_id)?.log_dirs;
    return {
      ...broker,
      isSilent: own === null,
      replicas: own ? sum(own.map((one) => one.replicas?.length ?? null)) : null,
      bytes: own ? sum(own.map((one) => one.size_bytes)) : null,
      free: own ? sum(own.map((one) => one.usable_bytes)) : null,
    };
  });
  const [topics = null, groups = null] = lists.map((list) => known(list)?.total_count);
  return { brokers, quorum, topics, groups };
}

/**
 * @param {Page} page
 * @param {Quorum} quorum
 * @param {Broker[]} brokers
 */
function quorumTable(page, quorum, brokers) {
  // The leader remembers a node that has left for five minutes.
  const observers = quorum.observers.filter(
    (one) => !one.is_silent || brokers.some((broker) => broker.broker_id === one.node_id),
  );
  const rows = [
    ...quorum.voters.map((one) => ({ ...one, role: one.node_id === quorum.leader_id ? "Leader" : "Voter" })),
    ...observers.map((one) => ({ ...one, role: "Observer" })),
  ];
  return table(page, "quorum", rows, [
    { label: "Node", cell: (row) => String(row.node_id) },
    {
      label: "Role",
      cell: (row) => [badge(row.role, row.role === "Leader" ? "good" : ""), row.is_silent && badge("Silent", "bad")],
    },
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
function balance(page, report) {
  const { nodes } = report;
  if (nodes.length === 1) return runningChanges(page, report);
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
    runningChanges(page, report),
  ];
}

/** @param {Page} page */
export function view(page) {
  const plots = historyPlots(page, {});
  /** @param {Awaited<ReturnType<typeof loadNodes>>} nodes */
  const show = ({ brokers, quorum, topics, groups }) => {
    const isStale = typeof quorum === "string"; // Without a controller, nobody fences a dead broker.
    const active = brokers.filter((one) => !one.is_fenced && !one.isSilent);
    /** @param {(typeof brokers)[number]} row */
    const state = (row) => {
      if (row.is_fenced) return badge("Down", "bad");
      if (row.isSilent) return badge("Silent", "bad");
      return isStale && row.free === null ? badge(UNKNOWN, "warn") : badge("Active", "good");
    };
    const isKnown = !isStale || active.every((one) => one.free !== null);
    const figures = stats(
      ["Active brokers", isKnown ? `${active.length} of ${brokers.length}` : UNKNOWN],
      ["Topics", integer(topics)],
      ["Groups", integer(groups)],
      ["Replicas", integer(sum(brokers.map((one) => one.replicas)))],
      ["Size of logs", size(sum(brokers.map((one) => one.bytes)))],
    );
    const list = table(page, "brokers", brokers, [
      {
        label: "Broker",
        cell: (row) => h("a", { href: href(["brokers", String(row.broker_id)]) }, `Broker ${row.broker_id}`),
      },
      { label: "State", cell: state },
      { label: "Address", cell: (row) => (row.host === null ? NONE : h("code", "", `${row.host}:${row.port}`)) },
      { label: "Rack", cell: (row) => row.rack ?? NONE },
      { label: "Replicas", cell: (row) => integer(row.replicas), look: "number" },
      { label: "Size", cell: (row) => size(row.bytes), look: "number" },
      { label: "Free space", cell: (row) => size(row.free), look: "number" },
    ]);
    return [
      figures,
      plots,
      section("Brokers", list),
      typeof quorum === "string"
        ? section("Quorum", notice("bad", quorum))
        : quorum && section(`Quorum, epoch ${quorum.leader_epoch}`, quorumTable(page, quorum, brokers)),
    ];
  };
  return [
    heading("Overview", { actions: h("span", "muted", "Cluster ", h("code", "", endpoint.cluster)) }),
    page.part(() => page.get(own("findings")), health, 10),
    page.part(() => loadNodes(page), show, 10),
    nodesPart(page, (report) => balance(page, report)),
  ];
}
