// Transactional ids with their last transactions.
import { call, optional, own } from "../lib/api.js";
import { confirm } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { duration, NONE, partitionList, words } from "../lib/format.js";
import { table } from "../lib/table.js";
import {
  action,
  badge,
  checkBox,
  emptyState,
  filterBox,
  heading,
  noMatch,
  notice,
  section,
  time,
} from "../lib/widgets.js";

/** @typedef {import("../lib/page.js").Page} Page */

/**
 * @param {Page} page
 * @param {List<HeldPartition>} list
 */
function hanging(page, { data }) {
  /** @param {HeldPartition} row */
  const nameOf = (row) => `${row.topic_name} ${row.partition_id}, from offset ${row.transaction_start_offset}`;
  /** @param {HeldPartition} row */
  const abort = async (row) => {
    const body = {
      topic_name: row.topic_name,
      partition_id: row.partition_id,
      producer_id: BigInt(row.producer_id),
      transaction_start_offset: BigInt(row.transaction_start_offset),
    };
    const submit = () => call("POST", own("transactions:abort-hanging"), { body });
    const consequence =
      "Its records in this partition are discarded. If it was committed in other partitions, follow the doctor's " +
      "cure instead.";
    await confirm("Abort transaction", nameOf(row), consequence, submit);
    page.refresh();
  };
  const rows = data.filter((one) => one.is_hanging);
  return (
    rows.length > 0 &&
    section(
      "Hanging transactions",
      notice("bad", "No coordinator knows these, so they never end. Consumers with read_committed wait behind them."),
      h(
        "div",
        "cards",
        table(page, "hanging", rows, [
          { label: "Partition", cell: nameOf, look: "name" },
          { label: "Last record", cell: (row) => time(row.last_timestamp) },
          { label: "Producer", cell: (row) => String(row.producer_id), look: "number" },
          {
            label: "",
            cell: (row) => action("transactions", "Abort", () => abort(row), "quiet risky", nameOf(row)),
            look: "buttons",
          },
        ]),
      ),
    )
  );
}

/** @param {Page} page */
export function view(page) {
  /** @param {Transaction} row */
  const abort = async ({ transactional_id, producer_id, producer_epoch, started_at }) => {
    const body = { transactional_id, producer_id: BigInt(producer_id), producer_epoch, started_at };
    const submit = () => call("POST", own("transactions:abort"), { body });
    const consequence = "Its records are discarded, and its producer is fenced and must start again.";
    await confirm("Abort transaction", transactional_id, consequence, submit);
    page.refresh();
  };
  /** @param {List<Transaction>} list */
  const show = ({ data }) => {
    const title = page.query.has("open") ? "No open transactions at the coordinators" : "No transactions";
    if (data.length === 0) return noMatch(page) || emptyState(title, "Producers with a transactional.id show here.");
    return table(page, "transactions", data, [
      { label: "Transactional id", cell: (row) => row.transactional_id, look: "name" },
      {
        label: "State",
        cell: ({ state }) => badge(words(state), /^(ONGOING|PREPARE)/.test(state) ? "warn" : ""),
        sort: (row) => row.state,
      },
      { label: "Started", cell: (row) => time(row.started_at), sort: (row) => row.started_at },
      { label: "Partitions", cell: (row) => partitionList(row.partitions) || NONE, look: "text" },
      { label: "Producer", cell: (row) => String(row.producer_id), look: "number" },
      { label: "Epoch", cell: (row) => String(row.producer_epoch), look: "number" },
      { label: "Timeout", cell: (row) => duration(row.timeout_ms), look: "number" },
      {
        label: "",
        cell: (row) =>
          row.state === "ONGOING" &&
          action("transactions", "Abort", () => abort(row), "quiet risky", row.transactional_id),
        look: "buttons",
      },
    ]);
  };
  return [
    heading("Transactions"),
    page.part(
      () => optional(page.get(own("held-partitions"))),
      (/** @type {List<HeldPartition> | null} */ list) => list && hanging(page, list),
      10,
    ),
    h("div", "toolbar", filterBox(page, "Filter transactional ids"), checkBox(page, "open", "Only open ones")),
    page.part(
      () => page.get(own("transactions"), { filter: page.query.get("filter"), open: page.query.has("open") }),
      show,
    ),
  ];
}
