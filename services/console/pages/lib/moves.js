// Changes that the controller plans: their preview, their progress, and their end.
import { call, optional, own } from "./api.js";
import { confirm, field, formDialog, toast } from "./dialog.js";
import { h } from "./dom.js";
import { counted, integer, size, words } from "./format.js";
import { previewDialog } from "./preview.js";
import { table } from "./table.js";
import { action, badge, notice, section } from "./widgets.js";

/** @typedef {import("./page.js").Page} Page */

const SHOWN_MOVES = 10;

/** @param {boolean} required */
function throttleField(required) {
  const input = h("input", { type: "number", min: 0, max: 2 ** 20, step: "any", required });
  const hint = `For each broker. 0 is no limit.${required ? "" : " If it is empty, the cluster's setting applies."}`;
  const bytes = () => (input.value === "" ? null : Math.ceil(input.valueAsNumber * 2 ** 20));
  return { element: field("Throttle in MiB/s", input, hint), bytes };
}

/**
 * @param {Page} page
 * @param {MovePlan} plan
 */
function planView(page, plan) {
  const part = plan.moves_count > SHOWN_MOVES ? ` These are the first ${SHOWN_MOVES}.` : "";
  return [
    plan.warnings.map((warning) => notice("warn", warning)),
    plan.changes_nothing && notice("good", "There is nothing to start."),
    h("p", "", `The plan has ${counted(plan.moves_count, "move")} with ${size(plan.bytes_to_copy)}.${part}`),
    plan.moves_count > 0 && h("p", "muted", "If new records change the sizes, the controller adapts the plan."),
    plan.notes.map((note) => notice("", note)),
    plan.moves.length > 0 &&
      table(page, "moves", plan.moves.slice(0, SHOWN_MOVES), [
        { label: "Partition", cell: (row) => `${row.topic_name}-${row.partition_id}`, look: "name" },
        { label: "From", cell: (row) => row.old_replicas.join(", ") },
        { label: "To", cell: (row) => row.new_replicas.join(", ") },
        { label: "Copies", cell: (row) => size(row.bytes_to_copy), look: "number" },
      ]),
  ];
}

/**
 * A dialog that starts a change only for the nodes and partitions of its preview.
 * @param {Page} page
 * @param {string} title
 * @param {string} path
 * @param {Child} content
 * @param {() => object} fields Of the request.
 */
export async function planDialog(page, title, path, content, fields = () => ({})) {
  const throttle = throttleField(false);
  const preview = async () => {
    /** @type {MovePlan} */
    const plan = await call("POST", path, { body: { ...fields(), dry_run: true } });
    const run = () => call("POST", path, { body: { ...fields(), throttle: throttle.bytes(), plan_id: plan.plan_id } });
    return { content: planView(page, plan), label: "Start", run: plan.changes_nothing ? undefined : run };
  };
  // The plan does not depend on the throttle.
  throttle.element.addEventListener("input", (event) => event.stopPropagation());
  if (!(await previewDialog({ title, inputs: [content, throttle.element], preview }))) return;
  toast("The change has begun.");
  page.refresh();
}

/** @param {NodeChange} change */
function titleOf({ type, node_id: node, topic_name: topic, replication_factor: factor, is_automatic: isAutomatic }) {
  const subject = topic === null ? (node === null ? "" : ` node ${node}`) : ` of ${topic} to ${factor}`;
  return `${words(type)}${subject}${isAutomatic ? " (automatic)" : ""}`;
}

/**
 * @param {Page} page
 * @param {NodeReport} report
 * @param {string} [topic] Only its changes are listed.
 */
export function runningChanges(page, { changes: all, changes_id: id }, topic) {
  const changes = all.filter((one) => topic === undefined || one.topic_name === topic);
  if (changes.length === 0) return null;
  const cancel = async () => {
    const submit = () => call("POST", own("nodes:cancel"), { body: { changes_id: id } });
    const consequence = "Running moves return to their old replicas. Finished moves stay.";
    await confirm("Cancel changes", all.map(titleOf).join("\n"), consequence, submit);
    page.refresh();
  };
  const throttle = async () => {
    const { element, bytes } = throttleField(true);
    const submit = () => call("POST", own("nodes:throttle"), { body: { throttle: bytes() } });
    if (await formDialog({ title: "Set throttle", body: element, action: "Save", submit })) page.refresh();
  };
  /** @param {NodeChange} row A stalled change may have no plan for its rest. */
  const isCounted = (row) => row.moves_left > 0 || !row.obstacle;
  return section(
    "Running changes",
    table(page, "changes", changes, [
      { label: "Change", cell: titleOf, look: "name" },
      { label: "State", cell: (row) => (row.obstacle ? badge("Stalled", "warn") : badge("Running", "good")) },
      { label: "Moves left", cell: (row) => integer(isCounted(row) ? row.moves_left : null), look: "number" },
      { label: "Left to copy", cell: (row) => size(isCounted(row) ? row.bytes_left : null), look: "number" },
      { label: "Throttle", cell: (row) => (row.throttle ? `${size(row.throttle)}/s` : "None"), look: "number" },
    ]),
    changes.map((one) => one.obstacle && notice("warn", one.obstacle)),
    h("div", "toolbar", action("nodes", "Set throttle", throttle), action("nodes", "Cancel changes", cancel, "risky")),
  );
}

/**
 * A part that is empty if the user may not see the nodes, or the controller does not report them.
 * @param {Page} page
 * @param {(report: NodeReport) => Child} show
 */
export function nodesPart(page, show) {
  /** @type {() => Promise<NodeReport | null>} */
  const load = () => optional(page.get(own("nodes")));
  return page.part(load, (report) => report && show(report));
}
