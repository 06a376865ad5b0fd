// The list of topics.
import { call, own, v3 } from "../lib/api.js";
import { field, formDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { integer, NONE, size, sum, UNKNOWN } from "../lib/format.js";
import { href } from "../lib/page.js";
import { table, wantedRows } from "../lib/table.js";
import { action, badge, checkBox, emptyState, filterBox, heading, lag, noMatch } from "../lib/widgets.js";

async function create() {
  const name = h("input", { required: true, maxlength: 249, autocomplete: "off" });
  const partitions = h("input", { type: "number", min: 1, placeholder: "Default" });
  const replicas = h("input", { type: "number", min: 1, placeholder: "Default" });
  const settings = h("textarea", { rows: 3, placeholder: "retention.ms=86400000" });
  const submit = () => {
    const configs = settings.value
      .split("\n")
      .filter((line) => line.trim())
      .map((line) => {
        const [key = "", value] = line.split(/=(.*)/);
        if (value === undefined) throw new Error(`A setting needs the form name=value: ${line}`);
        return { name: key.trim(), value: value.trim() };
      });
    const counts = {
      partitions_count: partitions.valueAsNumber || undefined,
      replication_factor: replicas.valueAsNumber || undefined,
    };
    return call("POST", v3("topics"), { body: { topic_name: name.value, ...counts, configs } });
  };
  const body = [
    field("Name", name),
    h("div", "pair", field("Partitions", partitions), field("Replication factor", replicas)),
    field("Settings", settings, "Optional, one on each line."),
  ];
  if (await formDialog({ title: "Create topic", body, action: "Create", submit }))
    location.hash = href(["topics", name.value]);
}

/** @param {TopicSummary} topic */
function nameOf(topic) {
  return [
    h("a", { href: href(["topics", topic.topic_name]) }, topic.topic_name),
    topic.is_protected && badge(topic.is_internal ? "Internal" : "Protected"),
    topic.encryption && (topic.encryption.key ? badge(`Key ${topic.encryption.key}`, "good") : badge("Plain text")),
    topic.offline_count > 0
      ? badge(`${topic.offline_count} offline`, "bad")
      : topic.under_replicated_count > 0 && badge(`${topic.under_replicated_count} under-replicated`, "warn"),
  ];
}

/** @param {TopicSummary} topic */
function readers({ groups }) {
  const shown = 2;
  if (groups === null) return UNKNOWN;
  const links = groups
    .slice(0, shown)
    .map(({ group_id: id }, at) => [at > 0 && ", ", h("a", { href: href(["groups", id]) }, id)]);
  return [links, groups.length > shown && h("span", "muted", ` and ${groups.length - shown} more`)];
}

/** @param {TopicSummary} topic */
function lagOf({ groups }) {
  return groups?.length ? sum(groups.map((group) => group.lag)) : null;
}

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  const advice = "Create one here. A producer also creates its topic, unless auto.create.topics.enable is false.";
  /** @param {List<TopicSummary>} list */
  const show = ({ data, total_count: total }) => {
    if (total === 0)
      return (
        noMatch(page) || emptyState("No topics yet", advice, action("create-topics", "Create the first topic", create))
      );
    /** @type {import("../lib/table.js").Column<TopicSummary>[]} */
    const columns = [
      { label: "Name", cell: nameOf, look: "name" },
      { label: "Read by", cell: readers, look: "text" },
      {
        label: "Partitions",
        cell: (row) => integer(row.partitions_count),
        sort: (row) => row.partitions_count,
        look: "number",
      },
      {
        label: "Replicas",
        cell: (row) => integer(row.replication_factor),
        sort: (row) => row.replication_factor,
        look: "number",
      },
      { label: "Offsets", cell: (row) => integer(row.offsets_count), sort: (row) => row.offsets_count, look: "number" },
      { label: "Size", cell: (row) => size(row.size_bytes), sort: (row) => row.size_bytes, look: "number" },
      {
        label: "Lag",
        cell: (row) =>
          row.groups?.length === 0
            ? NONE
            : lag(lagOf(row), sum(row.groups?.map((group) => group.lag_without_offset) ?? [])),
        sort: lagOf,
        look: "number",
      },
    ];
    return table(page, "topics", data, columns, total);
  };
  return [
    heading("Topics", { actions: action("create-topics", "Create topic", create, "primary") }),
    h("div", "toolbar", filterBox(page, "Filter topics"), checkBox(page, "internal", "Internal topics")),
    page.part(
      () => page.get(own("topics"), { ...wantedRows(page, "topics"), internal: page.query.has("internal") }),
      show,
    ),
  ];
}
