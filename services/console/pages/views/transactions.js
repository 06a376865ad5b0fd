// Transactional ids with their last transactions.
import { call, own } from "../lib/api.js";
import { confirm } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { duration, partitionList, UNKNOWN, words } from "../lib/format.js";
import { table } from "../lib/table.js";
import { action, badge, checkBox, emptyState, filterBox, heading, noMatch, time } from "../lib/widgets.js";

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  /** @param {string} id */
  const abort = async (id) => {
    const submit = () => call("POST", own("transactions:abort"), { body: { transactional_id: id } });
    if (
      await confirm(
        "Abort transaction",
        id,
        "Its records are discarded, and its producer is fenced and must start again.",
        submit,
      )
    )
      page.refresh();
  };
  /** @param {List<Transaction>} list */
  const show = ({ data }) => {
    const title = page.query.has("open") ? "No open transactions" : "No transactions";
    if (data.length === 0) return noMatch(page) || emptyState(title, "Producers with a transactional.id show here.");
    return table(page, "transactions", data, [
      { label: "Transactional id", cell: (row) => row.transactional_id, look: "name" },
      {
        label: "State",
        cell: ({ state }) => badge(words(state), /^(ONGOING|PREPARE)/.test(state) ? "warn" : ""),
        sort: (row) => row.state,
      },
      { label: "Started", cell: (row) => time(row.started_at), sort: (row) => row.started_at },
      { label: "Partitions", cell: (row) => partitionList(row.partitions) || UNKNOWN, look: "text" },
      { label: "Producer", cell: (row) => String(row.producer_id), look: "number" },
      { label: "Epoch", cell: (row) => String(row.producer_epoch), look: "number" },
      { label: "Timeout", cell: (row) => duration(row.timeout_ms), look: "number" },
      {
        label: "",
        cell: ({ state, transactional_id: id }) =>
          state === "ONGOING" && action("transactions", "Abort", () => abort(id), "quiet risky", id),
        look: "buttons",
      },
    ]);
  };
  return [
    heading("Transactions"),
    h("div", "toolbar", filterBox(page, "Filter transactional ids"), checkBox(page, "open", "Only open ones")),
    page.part(
      () => page.get(own("transactions"), { filter: page.query.get("filter"), open: page.query.has("open") }),
      show,
    ),
  ];
}
