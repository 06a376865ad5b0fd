// Resets the offsets of a group to exactly those of its preview.
import { call, own } from "./api.js";
import { field, toast } from "./dialog.js";
import { fill, h, select } from "./dom.js";
import { counted, integer, NONE, zone } from "./format.js";
import { previewDialog } from "./preview.js";
import { table } from "./table.js";
import { notice } from "./widgets.js";

/** @typedef {import("./page.js").Page} Page */

/** @param {OffsetChange} change */
function effectOf({ previous_offset: before, offset }) {
  if (offset === null) return "None, since it has no offset";
  if (before === null) return "Begins here";
  const step = BigInt(offset) - BigInt(before);
  return step === 0n ? "None" : step > 0n ? `Skips ${integer(step)}` : `Reads ${integer(-step)} again`;
}

/**
 * @param {Page} page
 * @param {OffsetChange[]} changes
 */
function changesTable(page, changes) {
  /** @param {Int | null} offset */
  const shown = (offset) => (offset === null ? NONE : integer(offset));
  return table(page, "preview", changes, [
    { label: "Topic", cell: (row) => row.topic_name, look: "name" },
    { label: "Partition", cell: (row) => String(row.partition_id), look: "number" },
    { label: "Now", cell: (row) => shown(row.previous_offset), look: "number" },
    { label: "Afterwards", cell: (row) => shown(row.offset), look: "number" },
    { label: "Effect", cell: effectOf, look: "text" },
  ]);
}

/**
 * @param {Page} page
 * @param {GroupDetails} group
 */
export async function resetOffsets(page, group) {
  const topic = h("input", { placeholder: "All topics of the group", list: "group-topics", autocomplete: "off" });
  const known = h(
    "datalist",
    { id: "group-topics" },
    group.topics.map((name) => new Option(name)),
  );
  const partition = h("input", { type: "number", min: 0, placeholder: "All" });
  const target = select({}, [
    ["EARLIEST", "The start"],
    ["LATEST", "The end"],
    ["to_time", "A time"],
    ["to_offset", "An offset"],
    ["shift_by", "The offset plus or minus"],
  ]);
  const [value, hint] = [h("input", { required: true, step: 1 }), h("span")];
  /** @param {Event} [event] */
  const shape = (event) => {
    if (event?.target === target) value.value = "";
    partition.disabled = topic.value === "";
    value.disabled = /^[A-Z]+$/.test(target.value);
    value.type = target.value === "to_time" ? "datetime-local" : "text";
    value.pattern = target.value === "shift_by" ? "[+\\-]?\\d{1,18}" : "\\d{1,19}";
    fill(hint, target.value === "to_time" && `In the time zone ${zone()}.`);
  };
  const request = () => {
    const partitions = partition.value === "" ? undefined : [partition.valueAsNumber];
    const topics = topic.value === "" ? undefined : [{ topic_name: topic.value.trim(), partitions }];
    if (value.disabled) return { topics, to: target.value };
    return {
      topics,
      [target.value]: target.value === "to_time" ? new Date(value.value).getTime() : BigInt(value.value),
    };
  };
  const path = own("groups", group.group_id, "offsets:reset");
  const preview = async () => {
    /** @type {List<OffsetChange>} */
    const { data } = await call("POST", path, { body: { ...request(), dry_run: true } });
    /** @param {Int | null} offset */
    const exactly = (offset) => (offset === null ? null : BigInt(offset));
    const run = async () => {
      const shown = data.map((one) => ({
        ...one,
        previous_offset: exactly(one.previous_offset),
        offset: exactly(one.offset),
      }));
      await call("POST", path, { body: { as_previewed: shown } });
      toast(`The offsets of ${counted(data.filter((one) => one.offset !== null).length, "partition")} were reset.`);
    };
    return { content: changesTable(page, data), label: "Reset offsets", run };
  };
  const inputs = [
    group.members_count > 0 && notice("warn", "The group has members. Stop them before the reset."),
    h(
      "div",
      { class: "pair", oninput: shape },
      field("Topic", topic),
      field("Partition", partition),
      field("Reset to", target),
      field("Value", value, hint),
      known,
    ),
  ];
  shape();
  await previewDialog({ title: "Reset offsets", inputs, preview });
  page.refresh();
}
