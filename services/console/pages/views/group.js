// One group: its lag, offsets, members and rebalances.
import { call, optional, own } from "../lib/api.js";
import { copyButton } from "../lib/copy.js";
import { confirm } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { counted, integer, NONE, partitionList, words } from "../lib/format.js";
import { href } from "../lib/page.js";
import { historyPlots } from "../lib/plot.js";
import { resetOffsets } from "../lib/reset.js";
import { table } from "../lib/table.js";
import {
  action,
  badge,
  emptyState,
  heading,
  lag,
  lagTime,
  notice,
  section,
  stateBadge,
  stats,
  time,
} from "../lib/widgets.js";

/** @typedef {import("../lib/page.js").Page} Page */

/**
 * @param {Page} page
 * @param {GroupDetails} group
 */
function offsets(page, group) {
  if (group.offsets.length === 0)
    return emptyState("No offsets", "They show here when a member has partitions or commits.");
  /** @type {Map<string, string[]>} */
  const owners = new Map();
  for (const member of group.members) {
    for (const partition of member.assignment) {
      const key = partitionList([partition]);
      owners.set(key, [...(owners.get(key) ?? []), member.client_id]);
    }
  }
  /** @param {GroupDetails["offsets"][0]} row */
  const next = ({ topic_name: topic, partition_id: partition, offset, latest_offset: end }) => {
    if (offset === null) return NONE;
    if (end !== null && BigInt(offset) > BigInt(end)) return badge(`${integer(offset)}, beyond the end`, "warn");
    return h("a", { href: href(["topics", topic], { start: "offset", at: offset, partition }) }, integer(offset));
  };
  return table(page, "offsets", group.offsets, [
    { label: "Topic", cell: (row) => h("a", { href: href(["topics", row.topic_name]) }, row.topic_name), look: "name" },
    { label: "Partition", cell: (row) => String(row.partition_id) },
    { label: "Client", cell: (row) => owners.get(partitionList([row]))?.join(", ") ?? NONE, look: "text" },
    { label: "Offset", cell: next, look: "number" },
    { label: "End offset", cell: (row) => integer(row.latest_offset), look: "number" },
    { label: "Lag", cell: (row) => lag(row.lag), sort: (row) => row.lag, look: "number" },
    { label: "Oldest unread", cell: (row) => lagTime(row.lag_ms), sort: (row) => row.lag_ms, look: "number" },
  ]);
}

/**
 * @param {Page} page
 * @param {GroupDetails} group
 */
function members(page, { members: rows, state }) {
  const isShared = state === "STABLE" && rows.some((row) => row.assignment.length > 0);
  const idle = isShared ? "None, because other members have them all" : "None";
  if (rows.length === 0)
    return emptyState("No members", "Without members, the offsets can be reset and the group can be deleted.");
  return table(page, "members", rows, [
    { label: "Client", cell: (row) => row.client_id, look: "name" },
    { label: "Host", cell: (row) => h("code", "", row.host) },
    {
      label: "Member",
      cell: (row) => h("code", "muted", row.member_id, row.instance_id !== null && ` (instance ${row.instance_id})`),
      look: "text",
    },
    { label: "Partitions", cell: (row) => partitionList(row.assignment) || idle, look: "text" },
  ]);
}

/**
 * @param {Page} page
 * @param {GroupDetails} group
 */
function rebalances(page, group) {
  const source = `These are from samples, which miss short visits. Only the coordinator, broker ${group.coordinator_id}, knows the reasons: see its console or its log.`;
  const list = table(page, "rebalances", group.rebalances, [
    { label: "Time", cell: (row) => time(row.time) },
    { label: "Client", cell: (row) => (row.host === null ? NONE : `${row.client_id} at ${row.host}`), look: "text" },
    { label: "Cause", cell: (row) => row.reason, look: "text" },
  ]);
  return [
    group.rebalances.length > 0
      ? list
      : emptyState("No recent rebalances", "Members that join, leave or time out show here."),
    group.rebalances_from === "SAMPLES" && h("p", "muted", source),
  ];
}

/**
 * A group keeps its offsets in a topic that it has given up, so its lag there grows for good.
 * @param {GroupDetails} group
 */
function unreadTopics(group) {
  if (group.state !== "STABLE") return null;
  const read = new Set(group.members.flatMap((member) => member.assignment.map((one) => one.topic_name)));
  const left = group.offsets.filter((row) => Number(row.lag) > 0 && !read.has(row.topic_name));
  if (read.size === 0 || left.length === 0) return null;
  const sum = left.reduce((total, row) => total + Number(row.lag), 0);
  return notice(
    "warn",
    `The lag includes ${counted(sum, "offset")} of topics that no member reads: `,
    [...new Set(left.map((row) => row.topic_name))].join(", "),
    ". If the group has given them up, remove its offsets there with kafka-consumer-groups --delete-offsets.",
  );
}

/** @param {GroupDetails} group */
function lagNotices({ waits_for: held, lag_without_offset: uncommitted }) {
  if (held === null) return notice("warn", "An open transaction holds back consumers with read_committed.");
  const byProducer = Map.groupBy(held, (one) => String(one.producer_id));
  if (held.length > 0)
    return [...byProducer.values()].map((partitions) => {
      const { transactional_id: id = null, is_hanging: hangs } = partitions[0] ?? {};
      const name = id === null ? `${hangs ? "a hanging" : "an open"} transaction` : `the open transaction ${id}`;
      const link = h("a", { href: href(["transactions"], { filter: id, open: 1 }) }, name);
      return notice("warn", "Consumers with read_committed wait behind ", link, `, in ${partitionList(partitions)}.`);
    });
  return (
    Number(uncommitted) > 0 &&
    notice(
      "warn",
      `The lag includes ${counted(uncommitted, "offset")} of partitions in which the group has no `,
      "committed offset within the log. A consumer that begins at the end skips them.",
    )
  );
}

/**
 * Java's consumer commits the end at which it begins, so no lag shows what it has skipped.
 * @param {Page} page
 * @param {string} id
 */
function skippedRecords(page, id) {
  const load = async () => {
    /** @type {Timeline | null} */
    const timeline = await optional(page.get(own("timeline"), { group_id: id }));
    return [...new Set(timeline?.data.filter((line) => line.skips_records).map((line) => line.topic_name))];
  };
  /** @param {(string | null)[]} topics */
  const show = (topics) =>
    topics.length > 0 &&
    notice(
      "",
      `A member found no committed offset, and began at the end of ${topics.join(", ")}. To read the earlier records, `,
      "reset the offsets, or give a new group auto.offset.reset=earliest.",
    );
  return page.part(load, show, 15);
}

/** @param {Page} page */
export function view(page) {
  const id = page.path[1] ?? "";
  const remove = async () => {
    /** @param {GroupDetails} group A group has no id that would tell it from a later one. */
    const stateOf = (group) =>
      JSON.stringify(group.offsets.map((one) => [one.topic_name, one.partition_id, one.offset]));
    const shown = stateOf(latest);
    const submit = async () => {
      if (stateOf(await page.get(own("groups", id))) !== shown)
        throw new Error("The group's offsets have changed since the page showed them.");
      await call("DELETE", own("groups", id));
    };
    if (
      await confirm(
        "Delete group",
        id,
        "Its offsets are deleted. A new member begins where auto.offset.reset says.",
        submit,
      )
    )
      location.hash = href(["groups"]);
  };
  const [plots, actions] = [historyPlots(page, { group: id }), h("div", "actions")];
  /** @type {GroupDetails} */
  let latest;
  /** @param {GroupDetails} group */
  const show = (group) => {
    if (!latest)
      fill(
        actions,
        action("groups", "Reset offsets", () => resetOffsets(page, latest)),
        action("groups", "Delete", remove, "risky"),
      );
    latest = group;
    const hasOffsets = group.offsets.length > 0;
    return [
      stats(
        ["State", stateBadge(group.state)],
        ["Type", [words(group.type), group.assignor && h("small", "muted aside", group.assignor)]],
        ["Members", integer(group.members_count)],
        ["Lag", hasOffsets ? lag(group.lag) : NONE],
        ["Oldest unread", hasOffsets ? lagTime(group.lag_ms) : NONE],
        ["Catch-up time", hasOffsets ? lagTime(group.catch_up_ms) : NONE],
        ["Coordinator", `Broker ${group.coordinator_id}`],
      ),
      lagNotices(group),
      unreadTopics(group),
      plots,
      h(
        "div",
        "stack cards",
        section("Offsets", offsets(page, group)),
        section("Members", members(page, group)),
        section("Rebalances", rebalances(page, group)),
      ),
    ];
  };
  return [
    heading(id, {
      parent: ["Groups", href(["groups"])],
      actions,
      beside: [copyButton("name", () => id), h("a", { href: href(["timeline"], { group: id }) }, "Timeline")],
    }),
    skippedRecords(page, id),
    page.part(() => page.get(own("groups", id)), show),
  ];
}
