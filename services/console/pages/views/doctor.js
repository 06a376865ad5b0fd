// The doctor's findings.
import { own } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { counted, duration, words } from "../lib/format.js";
import { href } from "../lib/page.js";
import { badge, emptyState, heading, notice } from "../lib/widgets.js";

/** @param {Finding} finding */
function card(finding) {
  const { topic_name: topic, group_id: group, transactional_id: transaction, broker_id: broker } = finding;
  /** @type {[string, string | null][]} */
  const facts = [
    ["Client", finding.client],
    ["Evidence", finding.evidence],
    ["Cure", finding.cure],
  ];
  const links = [
    topic !== null && h("a", { href: href(["topics", topic, "partitions"]) }, `Topic ${topic}`),
    group !== null && h("a", { href: href(["groups", group]) }, `Group ${group}`),
    transaction !== null &&
      h("a", { href: href(["transactions"], { filter: transaction }) }, `Transaction ${transaction}`),
    broker !== null && h("a", { href: href(["brokers", String(broker)]) }, `Broker ${broker}`),
  ];
  return h(
    "article",
    "card finding",
    h(
      "header",
      "",
      badge(words(finding.severity), finding.severity === "ERROR" ? "bad" : "warn"),
      h("h2", "", finding.summary),
    ),
    h(
      "dl",
      "facts",
      facts.map(([label, text]) => text !== null && [h("dt", "", label), h("dd", "", text)]),
    ),
    h("footer", "", links),
  );
}

/** @param {Findings} findings */
function show({ data, unchecked, omitted_count: omitted, node_id: node, observed_seconds: seconds }) {
  const subjects =
    "The doctor checks addresses, replicas, disks, groups, transactions, the load of partitions and the names of new topics.";
  const scope =
    node === null
      ? "Misspelled topics, and clients that miss an advertised address, show only in the console of a Barnabas broker."
      : `Misspelled topics, and clients that miss an advertised address, show only on the node that the client has asked. This is node ${node}.`;
  return [
    unchecked.map(({ subject, reason }) => notice("warn", `The ${subject} could not be checked. ${reason}`)),
    data.length > 0 ? data.map(card) : emptyState("No findings", subjects),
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
