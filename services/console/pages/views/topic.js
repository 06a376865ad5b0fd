// One topic: its records, partitions, groups and settings.
import { call, own, v3 } from "../lib/api.js";
import { copyButton } from "../lib/copy.js";
import { confirm, field, formDialog, toast } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { counted, integer, size, words } from "../lib/format.js";
import { nodesPart, planDialog, runningChanges } from "../lib/moves.js";
import { href, redraw } from "../lib/page.js";
import { historyPlots } from "../lib/plot.js";
import { settings } from "../lib/settings.js";
import { table } from "../lib/table.js";
import { action, badge, emptyState, heading, lag, notice, stateBadge, stats, tabs } from "../lib/widgets.js";
import { RecordBrowser } from "../records/browser.js";

/** @typedef {import("../lib/page.js").Page} Page */

const OFFSETS_IN_URL = 250;

/** @param {TopicDetails} topic */
function encryptionNotice({ encryption }) {
  if (!encryption) return null;
  const { key, is_decrypted: isDecrypted } = encryption;
  const writes = key ? `New values are encrypted with the key ${key}.` : "New values are stored as plain text.";
  if (isDecrypted) return notice("", writes);
  const reads = key ? "You may not decrypt them." : "The topic has no rule, so the proxy decrypts none of its records.";
  return notice("warn", `${writes} ${reads}`);
}

/**
 * @param {Page} page
 * @param {TopicDetails} topic
 */
async function addPartitions(page, { topic_name: name, topic_id, partitions_count: count }) {
  const input = h("input", { type: "number", required: true, min: count + 1, value: count + 1 });
  const hint =
    "Partitions cannot be removed. Afterwards, records with the same key may go to another partition than before.";
  const submit = () =>
    call("PATCH", v3("topics", name), { query: { topic_id }, body: { partitions_count: input.valueAsNumber } });
  if (
    await formDialog({
      title: "Add partitions",
      body: field("New number of partitions", input, hint),
      action: "Add",
      submit,
      isDestructive: true,
    })
  )
    page.refresh();
}

/**
 * @param {Page} page
 * @param {TopicDetails} topic
 */
function partitions(page, topic) {
  /** @param {PartitionSummary} row */
  const replicas = (row) =>
    row.replicas.map((id) =>
      row.leader_id !== null && row.in_sync_replicas.includes(id)
        ? badge(String(id))
        : badge(`${id} not in sync`, "warn"),
    );
  /** @param {PartitionSummary} row */
  const link = ({ partition_id: partition }) =>
    h("a", { href: href(["topics", topic.topic_name], { partition }) }, `Partition ${partition}`);
  return [
    table(page, "partitions", topic.partitions, [
      { label: "Partition", cell: link },
      { label: "Leader", cell: (row) => (row.leader_id === null ? badge("None", "bad") : `Broker ${row.leader_id}`) },
      { label: "Replicas", cell: replicas },
      { label: "Start offset", cell: (row) => integer(row.earliest_offset), look: "number" },
      {
        label: "End offset",
        cell: (row) => integer(row.latest_offset),
        sort: (row) => row.latest_offset,
        look: "number",
      },
      { label: "Size", cell: (row) => size(row.size_bytes), sort: (row) => row.size_bytes, look: "number" },
    ]),
    h(
      "div",
      "toolbar",
      action("topics", "Add partitions", () => addPartitions(page, topic)),
    ),
  ];
}

/**
 * @param {Page} page
 * @param {TopicDetails} topic
 */
function groups(page, { groups: rows }) {
  if (rows === null)
    return emptyState("The groups are not known", "A coordinator does not respond. The doctor may know why.");
  if (rows.length === 0)
    return emptyState("No group reads this topic", "A group shows here when it has a partition or an offset.");
  return table(page, "groups", rows, [
    { label: "Group", cell: (row) => h("a", { href: href(["groups", row.group_id]) }, row.group_id), look: "name" },
    { label: "Type", cell: (row) => words(row.type) },
    { label: "State", cell: (row) => stateBadge(row.state) },
    { label: "Members", cell: (row) => integer(row.members_count), look: "number" },
    {
      label: "Lag in this topic",
      cell: (row) => lag(row.lag, row.lag_without_offset),
      sort: (row) => row.lag,
      look: "number",
    },
  ]);
}

/**
 * @param {Page} page
 * @param {string} name
 * @param {NodeReport} report
 */
function replication(page, name, report) {
  const open = () => {
    const input = h("input", {
      type: "number",
      required: true,
      min: 1,
      max: report.nodes.filter((one) => one.is_broker).length,
    });
    const fields = () => ({ replication_factor: input.valueAsNumber });
    return planDialog(
      page,
      "Set replicas",
      own("topics", name, "replicas:set"),
      field("Replicas of each partition", input),
      fields,
    );
  };
  return [h("div", "toolbar", action("nodes", "Set replicas", open)), runningChanges(page, report, name)];
}

/** @param {TopicDetails} topic */
function summary(topic) {
  const held = topic.partitions.filter(
    ({ last_stable_offset: stable, latest_offset: end }) =>
      stable !== null && end !== null && BigInt(stable) < BigInt(end),
  );
  const offline = topic.partitions.filter((one) => one.leader_id === null).map((one) => one.partition_id);
  const open = h("a", { href: href(["transactions"], { open: 1 }) }, "Show open transactions");
  return [
    stats(
      ["Partitions", integer(topic.partitions_count)],
      ["Replicas", integer(topic.replication_factor)],
      ["Offsets", integer(topic.offsets_count)],
      ["Size", size(topic.size_bytes)],
      ["Groups", integer(topic.groups?.length ?? null)],
    ),
    topic.offline_count > 0 &&
      notice("bad", `Without a leader, and so neither readable nor writable: partition ${offline.join(", ")}.`),
    held.length > 0 &&
      notice("", `An open transaction hides the newest records of ${counted(held.length, "partition")}. `, open),
  ];
}

/**
 * Returns whether the user has typed the name of the protected topic.
 * @param {string} name
 * @param {string} content What the topic has.
 */
function unlock(name, content) {
  const input = h("input", { required: true, autocomplete: "off" });
  const submit = () => {
    if (input.value !== name) throw new Error(`That is not ${name}.`);
  };
  const body = [
    h("p", "", `This topic has ${content}. A change can destroy that for all applications, and cannot be undone.`),
    field("Name of the topic", input, `Type ${name} to show the buttons that change it, until you leave this page.`),
  ];
  return formDialog({ title: "Unlock the topic?", body, action: "Unlock", submit, isDestructive: true });
}

/** @param {Page} page */
export function view(page) {
  const [, name = "", tab = "records"] = page.path;
  const browser = tab === "records" ? new RecordBrowser(page, name) : null;
  /** @type {() => Promise<TopicDetails>} */
  const current = () => page.get(own("topics", name));
  const empty = async () => {
    const topic = await current();
    const unknown = topic.partitions.find((one) => one.latest_offset === null);
    if (unknown) throw new Error(`The end of partition ${unknown.partition_id} is not known now.`);
    const ends = topic.partitions.map((one) => one.latest_offset);
    const submit = async () => {
      for (let first = 0; first < ends.length; first += OFFSETS_IN_URL) {
        const offsets = ends.slice(first, first + OFFSETS_IN_URL).join(",");
        const query = { topic_id: topic.topic_id, first_partition: first, end_offsets: offsets };
        await call("DELETE", own("topics", name, "records"), { query });
      }
    };
    const consequence = `Its ${counted(topic.offsets_count ?? 0, "offset")} up to now are deleted. Records that arrive from now on, the topic and its settings stay.`;
    if (!(await confirm("Empty topic", name, consequence, submit))) return;
    toast("The records are deleted.");
    page.refresh();
    browser?.restart();
  };
  let shownId = "";
  const remove = async () => {
    const query = { topic_id: shownId };
    const submit = () => call("DELETE", v3("topics", name), { query });
    const consequence = "Its records, its settings and the offsets of its groups are deleted.";
    if (await confirm("Delete topic", name, consequence, submit)) location.hash = href(["topics"]);
  };
  const details = h("div", "stack of-first-part");
  const rest = h(
    "div",
    "stack",
    tabs(
      tab,
      ["Records", "Partitions", "Groups", "Settings"].map((label) => [
        label.toLowerCase(),
        label,
        href(["topics", name, label.toLowerCase()]),
      ]),
    ),
    browser?.element,
    tab === "settings" && settings(page, "topics", name, () => shownId),
    tab === "partitions" && historyPlots(page, { topic: name }),
    (tab === "partitions" || tab === "groups") && details,
    tab === "partitions" && nodesPart(page, (report) => replication(page, name, report)),
  );
  const deletion = action("delete-topics", "Delete", remove, "risky");
  const actions = h("div", "actions", action("topics", "Empty", empty, "risky"), deletion);
  let isUnlocked = false;
  /** @param {boolean} isProtected */
  const lock = (isProtected) => {
    for (const part of [actions, rest]) part.classList.toggle("locked", isProtected && !isUnlocked);
  };
  lock(name.startsWith("_")); // until the topic is known
  actions.classList.add("locked"); // the topic of a registry can have any name
  /** @param {TopicDetails} topic */
  const protection = (topic) => {
    const content = topic.is_internal
      ? "the state of the cluster's groups or transactions"
      : "the schemas of a schema registry";
    const open = async () => {
      isUnlocked = await unlock(name, content);
      page.refresh();
    };
    lock(topic.is_protected);
    if (!topic.is_protected) return null;
    if (deletion) deletion.remove(); // also if it is unlocked, because the route deletes any topic
    if (isUnlocked) return notice("bad", `This topic has ${content}, and is unlocked.`);
    return notice("", `This topic has ${content}, so it is protected. `, action("topics", "Unlock", open, "quiet"));
  };
  const load = async () => {
    const topic = await current().catch((error) => {
      if (error.status === 404) shownId = "none";
      rest.hidden = actions.hidden = error.status === 404 || error.status === 403;
      throw error;
    });
    rest.hidden = actions.hidden = false;
    return topic;
  };
  /** @param {TopicDetails} topic */
  const show = (topic) => {
    browser?.setPartitions(topic.partitions_count);
    if (shownId !== "" && shownId !== topic.topic_id) browser?.restart(); // it was created again
    shownId = topic.topic_id;
    if (tab === "partitions" || tab === "groups")
      redraw(details, (tab === "groups" ? groups : partitions)(page, topic));
    return [summary(topic), protection(topic), encryptionNotice(topic)];
  };
  return [
    heading(name, { parent: ["Topics", href(["topics"])], actions, beside: copyButton("name", () => name) }),
    page.part(load, show),
    rest,
  ];
}
