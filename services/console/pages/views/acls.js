// Access control entries.
import { ApiError, call, v3 } from "../lib/api.js";
import { confirm, field, formDialog } from "../lib/dialog.js";
import { h, select } from "../lib/dom.js";
import { exact, words } from "../lib/format.js";
import { table } from "../lib/table.js";
import { action, badge, emptyState, filterBox, filtered, heading, noMatch } from "../lib/widgets.js";

/** @param {string} names Separated by spaces. */
function choice(names) {
  return select(
    {},
    names.split(" ").map((name) => [name, words(name)]),
  );
}

/** @param {import("../lib/page.js").Page} page */
async function create(page) {
  const inputs = {
    principal: h("input", { required: true, placeholder: "User:alice" }),
    host: h("input", { required: true, value: "*" }),
    permission: choice("ALLOW DENY"),
    operation: choice(
      "READ WRITE CREATE DELETE ALTER DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE CLUSTER_ACTION ALL",
    ),
    resource_type: choice("TOPIC GROUP TRANSACTIONAL_ID CLUSTER"),
    pattern_type: choice("LITERAL PREFIXED"),
    resource_name: h("input", { required: true }),
  };
  const entry = () => Object.fromEntries(Object.entries(inputs).map(([name, input]) => [name, input.value]));
  const body = [
    h(
      "div",
      "pair",
      field("Principal", inputs.principal),
      field("Host", inputs.host),
      field("Permission", inputs.permission),
      field("Operation", inputs.operation),
      field("Resource", inputs.resource_type),
      field("Pattern", inputs.pattern_type),
    ),
    field("Name", inputs.resource_name, "* stands for all. The name of the cluster is kafka-cluster."),
  ];
  /** @param {boolean} cautious */
  const submit = (cautious) => call("POST", v3("acls"), { query: { cautious }, body: entry() });
  if (await formDialog({ title: "Create ACL", body, action: "Create", submit })) page.refresh();
}

/** @param {Acl} acl */
function sentence(acl) {
  const resource = `${words(acl.resource_type).toLowerCase()} ${acl.resource_name}${acl.pattern_type === "PREFIXED" ? "…" : ""}`;
  return `${words(acl.permission)} ${acl.principal} at ${acl.host}: ${words(acl.operation)} on ${resource}`;
}

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  /** @param {Acl} acl */
  const remove = async (acl) => {
    const { resource_type, resource_name, pattern_type, principal, host, operation, permission } = acl;
    const query = { resource_type, resource_name, pattern_type, principal, host, operation, permission };
    /** @param {boolean} cautious */
    const submit = (cautious) => call("DELETE", v3("acls"), { query: { ...query, cautious } });
    if (await confirm("Delete ACL", sentence(acl), "This applies to the next request of each client.", submit))
      page.refresh();
  };
  /** @returns {Promise<List<Acl> | string>} The text says why the cluster has no ACLs. */
  const load = () =>
    page.get(v3("acls")).catch((error) => {
      if (error instanceof ApiError && error.status === 400) return error.message;
      throw error;
    });
  /** @param {List<Acl> | string} list */
  const show = (list) => {
    if (typeof list === "string")
      return emptyState(
        "ACLs are not enabled",
        `${list.replace(/\.?$/, ".")} Set authorizer.class.name on the brokers to use them.`,
      );
    const rows = filtered(page, list.data, (row) => [sentence(row)]);
    if (rows.length === 0)
      return (
        noMatch(page) ||
        emptyState("No ACLs", "Only super users have access, unless allow.everyone.if.no.acl.found is true.")
      );
    const entries = table(page, "acls", rows, [
      { label: "Principal", cell: (row) => exact(row.principal), sort: (row) => row.principal, look: "name" },
      { label: "Host", cell: (row) => h("code", "", row.host) },
      { label: "Permission", cell: (row) => badge(words(row.permission), row.permission === "ALLOW" ? "good" : "bad") },
      { label: "Operation", cell: (row) => words(row.operation), sort: (row) => row.operation },
      { label: "Resource", cell: (row) => words(row.resource_type), sort: (row) => row.resource_type },
      {
        label: "Name",
        cell: (row) => [exact(row.resource_name), row.pattern_type === "PREFIXED" && badge("Prefix")],
        sort: (row) => row.resource_name,
        look: "text",
      },
      {
        label: "",
        cell: (row) => action("acls", "Delete", () => remove(row), "quiet risky", sentence(row)),
        look: "buttons",
      },
    ]);
    return h("div", "cards", entries);
  };
  return [
    heading("ACLs", { actions: action("acls", "Create ACL", () => create(page), "primary") }),
    h("div", "toolbar", filterBox(page, "Filter ACLs")),
    page.part(load, show, 30),
  ];
}
