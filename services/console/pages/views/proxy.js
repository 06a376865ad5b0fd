// The clusters of a proxy, their fault rules, and what the proxy has refused.
import { call, queryText } from "../lib/api.js";
import { field, formDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { integer, NONE, words } from "../lib/format.js";
import { table } from "../lib/table.js";
import { action, badge, emptyState, heading, section, time } from "../lib/widgets.js";
import { switches } from "../proxy/switch.js";

/** @param {string[]} texts */
function lines(texts) {
  return texts.length > 0 ? texts.map((text) => h("div", "", h("code", "", text))) : h("span", "muted", "None");
}

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  /** @param {ProxyCluster} cluster */
  const setFaults = async ({ name, faults }) => {
    const rules = h(
      "textarea",
      { rows: 5, placeholder: "Produce error=NOT_LEADER_OR_FOLLOWER rate=0.1" },
      faults.join("\n"),
    );
    const body = field(
      "Rules",
      rules,
      "One on each line. They apply to all clients of this cluster at once. Without rules, there are no faults.",
    );
    const submit = () =>
      call("PUT", "barnabas/v1/proxy/faults", {
        query: { cluster: name, rule: rules.value.split("\n").map((rule) => rule.trim()) },
      });
    if (await formDialog({ title: `Faults of ${name}`, body, action: "Apply", submit, isWide: true })) page.refresh();
  };
  /** @param {List<ProxyCluster>} list */
  const clusters = ({ data }) =>
    table(page, "clusters", data, [
      { label: "Name", cell: ({ name }) => h("a", { href: `${queryText({ cluster: name })}#/` }, name), look: "name" },
      { label: "Listens on", cell: (row) => h("code", "", row.listen) },
      { label: "Ports and brokers", cell: (row) => lines(row.brokers.map((one) => `${one.port} → ${one.upstream}`)) },
      { label: "Faults", cell: (row) => lines(row.faults), look: "text" },
      { label: "Connections", cell: (row) => integer(row.connections), look: "number" },
      {
        label: "",
        cell: (row) => action("faults", "Change faults", () => setFaults(row), "quiet", row.name),
        look: "buttons",
      },
    ]);
  /** @param {List<Refusal>} list */
  const refusals = ({ data }) => {
    if (data.length === 0)
      return emptyState("Nothing was refused", "Logins and requests that a rule, a policy or a limit stops show here.");
    data.sort((one, other) => other.last_at.localeCompare(one.last_at));
    return table(page, "refusals", data, [
      { label: "Last time", cell: (row) => time(row.last_at) },
      { label: "Cluster", cell: (row) => row.cluster },
      {
        label: "Result",
        cell: (row) => badge(words(row.result.toUpperCase()), row.result === "refused" ? "bad" : "warn"),
      },
      {
        label: "Client",
        cell: (row) => [`${row.client_id} at ${row.address}`, h("div", "muted", row.principal)],
        look: "text",
      },
      {
        label: "Request",
        cell: (row) => [row.api || row.event, h("div", "muted", `${row.resource} ${row.name}`)],
        look: "text",
      },
      { label: "Rule", cell: (row) => [row.rule || NONE, h("div", "muted", row.detail)], look: "text" },
      { label: "Count", cell: (row) => integer(row.count), sort: (row) => row.count, look: "number" },
    ]);
  };
  return [
    heading("Proxy"),
    section(
      "Clusters",
      page.part(
        () => page.get("barnabas/v1/proxy/clusters"),
        (list) => [clusters(list), switches(page, list.data)],
      ),
    ),
    section(
      "Refusals",
      page.part(() => page.get("barnabas/v1/proxy/refusals"), refusals),
    ),
  ];
}
