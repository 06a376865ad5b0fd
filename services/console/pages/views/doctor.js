// The doctor's findings.
import { own } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { counted, duration, words } from "../lib/format.js";
import { href } from "../lib/page.js";
import { badge, emptyState, heading, notice } from "../lib/widgets.js";

/** @param {Consequence} finding */
function links({
  check,
  client,
  topic_name: topic,
  group_id: group,
  transactional_id: transaction,
  broker_id: broker,
}) {
  return [
    topic !== null &&
      check !== "unknown-topic" &&
      h("a", { href: href(["topics", topic, "partitions"]) }, `Topic ${topic}`),
    group !== null && h("a", { href: href(["groups", group]) }, `Group ${group}`),
    transaction !== null &&
      h("a", { href: href(["transactions"], { filter: transaction }) }, `Transaction ${transaction}`),
    broker !== null &&
      check !== "dead-broker" &&
      h("a", { href: href(["brokers", String(broker)]) }, `Broker ${broker}`),
    (client ?? group) !== null &&
      h("a", { href: href(["timeline"], group === null ? { topic } : { group }) }, "Timeline"),
  ];
}

/** The summaries of the consequences that stay open when the page is drawn again. */
const opened = new Set();

/** @param {Consequence} one */
function effect(one) {
  const details = h("details", "", h("summary", "", one.summary), h("p", "", one.evidence, links(one)));
  details.open = opened.has(one.summary);
  details.addEventListener("toggle", () => (details.open ? opened.add(one.summary) : opened.delete(one.summary)));
  return details;
}

/** @param {Finding} finding */
function effects({ consequences, omitted_consequence_count: omitted }) {
  return [consequences.map(effect), omitted > 0 && h("p", "muted", `and ${omitted} more`)];
}

/** @param {Finding} finding */
function card(finding) {
  /** @type {[string, string | null][]} */
  const facts = [
    ["Client", finding.client],
    ["Evidence", finding.evidence],
    ["Cure", finding.cure],
  ];
  const own = links(finding);
  return h(
    "article",
    "card finding",
    h(
      "header",
      "",
      badge(words(finding.severity), finding.severity === "ERROR" ? "bad" : finding.severity === "NOTE" ? "" : "warn"),
      h("h2", "", finding.summary),
    ),
    h(
      "dl",
      "facts",
      facts.map(([label, text]) => text !== null && [h("dt", "", label), h("dd", "", text)]),
      finding.consequences.length > 0 && [h("dt", "", "Effects"), h("dd", "effects", effects(finding))],
    ),
    own.some(Boolean) && h("footer", "", own),
  );
}

/** @param {Findings} findings */
function show({ data, unchecked, omitted_count: omitted, observing_node_ids: nodes, observed_seconds: seconds }) {
  const subjects =
    "The doctor checks brokers, replicas, disks, groups, transactions, refused clients and the names of topics.";
  const scope =
    nodes.length === 0
      ? "Refused clients and misspelled topics show only on brokers of Barnabas, without a proxy. " +
        "Here, a stuck consumer shows only if the doctor has seen three of its commits before."
      : `This includes the clients of ${nodes.length === 1 ? "node" : "nodes"} ${nodes.join(", ")}.`;
  return [
    data.map(card),
    unchecked.map(({ subject, reason }) => notice("warn", `The ${subject} could not be checked. ${reason}`)),
    data.length === 0 && emptyState(unchecked.length > 0 ? "No findings in the rest" : "No findings", subjects),
    omitted > 0 && notice("", `${counted(omitted, "more finding")} of the same kinds will show when these are cured.`),
    h(
      "p",
      "muted",
      `${seconds > 0 ? `Observed for ${duration(seconds * 1000)}.` : "The observation has just begun."} ${scope}`,
    ),
  ];
}

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  const query = { patience_seconds: page.query.get("patience") };
  return [heading("Doctor"), page.part(() => page.get(own("findings"), query), show)];
}
