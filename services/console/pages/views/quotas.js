// Quotas of users, clients and addresses.
import { call, own } from "../lib/api.js";
import { confirm, field, formDialog } from "../lib/dialog.js";
import { h, select } from "../lib/dom.js";
import { exact, size } from "../lib/format.js";
import { table } from "../lib/table.js";
import { action, emptyState, heading } from "../lib/widgets.js";

/** @typedef {{entity: Quota["entity"], key: string, value: Int}} Row */

const KEYS = [
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
  "connection_creation_rate",
];

/** @param {Quota["entity"]} entity */
function entityText(entity) {
  return Object.entries(entity)
    .map(([type, name]) => (name === null ? `Each ${type} (default)` : `${type} ${exact(name)}`))
    .join(", ");
}

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  /** @param {Row} [known] */
  const set = async (known) => {
    const type = select({}, [
      ["user", "User"],
      ["client-id", "Client id"],
      ["ip", "IP address"],
    ]);
    const name = h("input", { placeholder: "Default for all" });
    const key = select({ disabled: known !== undefined }, known ? [known.key] : KEYS);
    const value = h("input", { required: true, inputmode: "decimal", value: known?.value });
    const body = [
      known ? h("p", "subject", entityText(known.entity)) : h("div", "pair", field("For", type), field("Name", name)),
      h("div", "pair", field("Quota", key), field("Value", value)),
    ];
    const entity = () => known?.entity ?? { [type.value]: name.value || null };
    const submit = () =>
      call("PATCH", own("quotas"), {
        query: { only_new: !known },
        body: { entity: entity(), values: { [key.value]: value.value.trim() } },
      });
    if (await formDialog({ title: "Set quota", body, action: "Save", submit })) page.refresh();
  };
  /** @param {Row} row */
  const label = ({ entity, key }) => `${key} of ${entityText(entity)}`;
  /** @param {Row} row */
  const remove = async (row) => {
    const submit = () => call("PATCH", own("quotas"), { body: { entity: row.entity, values: { [row.key]: null } } });
    if (await confirm("Remove quota", label(row), "A default applies instead, if there is one.", submit))
      page.refresh();
  };
  /** @param {List<Quota>} list */
  const show = ({ data }) => {
    const rows = data.flatMap(({ entity, values }) =>
      Object.entries(values).map(([key, value]) => ({ entity, key, value })),
    );
    if (rows.length === 0)
      return emptyState("No quotas", "Set one to limit the bytes or requests of a user or client on each broker.");
    return table(page, "quotas", rows, [
      { label: "For", cell: (row) => entityText(row.entity), look: "name" },
      { label: "Quota", cell: (row) => row.key },
      {
        label: "Value",
        cell: ({ key, value }) => [
          h("code", "", String(value)),
          key.includes("byte") && h("span", "muted aside", `${size(value)}/s`),
        ],
      },
      {
        label: "",
        cell: (row) => [
          action("quotas", "Change", () => set(row), "quiet", label(row)),
          action("quotas", "Remove", () => remove(row), "quiet risky", label(row)),
        ],
        look: "buttons",
      },
    ]);
  };
  return [
    heading("Quotas", { actions: action("quotas", "Set quota", () => set(), "primary") }),
    page.part(() => page.get(own("quotas")), show, 30),
  ];
}
