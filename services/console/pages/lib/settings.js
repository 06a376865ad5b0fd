// The settings of a topic or of a broker, with the changed ones first.
import { call, v3 } from "./api.js";
import { confirm, field, formDialog } from "./dialog.js";
import { h } from "./dom.js";
import { duration, NONE, size } from "./format.js";
import { table } from "./table.js";
import { action, badge, filterBox, filtered, noMatch } from "./widgets.js";

/** @type {Record<string, string>} In the order of the table. */
const SOURCES = {
  DYNAMIC_TOPIC_CONFIG: "This topic",
  DYNAMIC_BROKER_CONFIG: "Broker",
  DYNAMIC_DEFAULT_BROKER_CONFIG: "Cluster",
  STATIC_BROKER_CONFIG: "Properties file",
};

/**
 * The exact value, and beside it an easier form of a long time or size.
 * @param {Setting} setting
 */
function shownValue({ name, value, is_sensitive: isSensitive }) {
  if (isSensitive || value === null) return h("span", "muted", isSensitive ? "Hidden" : NONE);
  const isLong = /^\d{4,15}$/.test(value);
  const easy = isLong && (name.endsWith(".ms") ? duration(Number(value)) : name.endsWith(".bytes") && size(value));
  return [h("code", "", value), easy && h("span", "muted aside", easy)];
}

/**
 * @param {import("./page.js").Page} page
 * @param {"topics" | "brokers"} kind
 * @param {string} id
 * @param {() => string} [topicId] Of the topic that the page shows.
 */
export function settings(page, kind, id, topicId) {
  const ownSource = kind === "topics" ? "DYNAMIC_TOPIC_CONFIG" : "DYNAMIC_BROKER_CONFIG";
  /** @type {(method: string, name: string, body?: () => object) => (cautious: boolean) => Promise<unknown>} */
  const change = (method, name, body) => {
    const shown = topicId && { topic_id: topicId() };
    return (cautious) => call(method, v3(kind, id, "configs", name), { query: shown ?? { cautious }, body: body?.() });
  };
  /** @param {string} name */
  const risk = (name) =>
    /retention|cleanup/.test(name) ? "A shorter retention, or another policy, can delete records." : "";
  /** @param {Setting} setting */
  const edit = async ({ name, value, is_sensitive: isSensitive }) => {
    const input = h("input", { class: "mono", value, type: isSensitive && "password" });
    const submit = change("PUT", name, () => ({ value: input.value }));
    const form = { title: "Change setting", body: field(name, input, risk(name)), action: "Save", submit };
    if (await formDialog({ ...form, isDestructive: risk(name) !== "" })) page.refresh();
  };
  /** @param {Setting} setting */
  const reset = async ({ name, synonyms }) => {
    const next = synonyms.find((one) => one.source !== ownSource);
    const consequence = `The default applies again${next?.value ? `: ${next.name}=${next.value}` : ""}. ${risk(name)}`;
    if (await confirm("Reset setting", name, consequence, change("DELETE", name))) page.refresh();
  };
  /** @param {Setting} setting */
  const rank = ({ source }) => [...Object.keys(SOURCES), source].indexOf(source);
  /** @param {List<Setting>} list */
  const show = ({ data }) => {
    const rows = filtered(page, data, (row) => [row.name, row.value]);
    rows.sort((one, other) => rank(one) - rank(other) || (one.name < other.name ? -1 : 1));
    if (rows.length === 0) return noMatch(page);
    return table(page, "settings", rows, [
      { label: "Name", cell: (row) => row.name, look: "name" },
      { label: "Value", cell: shownValue, look: "text" },
      {
        label: "Set by",
        cell: ({ source }) =>
          SOURCES[source] ? badge(SOURCES[source], source === ownSource ? "good" : "") : h("span", "muted", "Default"),
      },
      {
        label: "",
        look: "buttons",
        cell: (row) => [
          row.source === ownSource && action(kind, "Reset", () => reset(row), "quiet", row.name),
          !row.is_read_only && action(kind, "Change", () => edit(row), "quiet", row.name),
        ],
      },
    ]);
  };
  return [
    h("div", "toolbar", filterBox(page, "Filter settings")),
    page.part(() => page.get(v3(kind, id, "configs")), show, 30),
  ];
}
