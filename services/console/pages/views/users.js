// Users with SCRAM credentials.
import { call, own } from "../lib/api.js";
import { confirm, field, formDialog, toast } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { exact } from "../lib/format.js";
import { table } from "../lib/table.js";
import { action, badge, emptyState, filterBox, heading, noMatch } from "../lib/widgets.js";

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  /** @param {string} [known] The name of a user that exists. */
  const setPassword = async (known) => {
    const name = h("input", { required: true, value: known, disabled: known !== undefined, autocomplete: "off" });
    const password = h("input", { type: "password", required: true, autocomplete: "new-password" });
    const body = [field("Name", name), field("Password", password, "For SCRAM-SHA-256 and SCRAM-SHA-512.")];
    /** @param {boolean} cautious */
    const submit = (cautious) =>
      call("PUT", own("users", known ?? name.value), {
        query: { only_new: !known, only_existing: Boolean(known), cautious },
        body: { password: password.value },
      });
    if (!(await formDialog({ title: known ? "Change password" : "Create user", body, action: "Save", submit }))) return;
    toast("The password is set.");
    page.refresh();
  };
  /** @param {string} name */
  const remove = async (name) => {
    /** @param {boolean} cautious */
    const submit = (cautious) => call("DELETE", own("users", name), { query: { cautious } });
    const consequence =
      "The user can no longer log in. Clients that are connected go on until they connect or log in again; a Deny " +
      "in the ACLs stops them at once. Its ACLs and quotas stay.";
    if (await confirm("Delete user", name, consequence, submit)) page.refresh();
  };
  /** @param {List<User>} list */
  const show = ({ data }) => {
    if (data.length === 0)
      return noMatch(page) || emptyState("No users", "Create one to let a client log in at a listener with SCRAM.");
    return table(page, "users", data, [
      { label: "Name", cell: (row) => exact(row.user_name), look: "name" },
      { label: "Mechanisms", cell: (row) => row.credentials.map((one) => badge(one.mechanism)) },
      {
        label: "",
        look: "buttons",
        cell: ({ user_name: name }) => [
          action("users", "Change password", () => setPassword(name), "quiet", name),
          action("users", "Delete", () => remove(name), "quiet risky", name),
        ],
      },
    ]);
  };
  return [
    heading("Users", { actions: action("users", "Create user", () => setPassword(), "primary") }),
    h("div", "toolbar", filterBox(page, "Filter users")),
    page.part(() => page.get(own("users"), { filter: page.query.get("filter") }), show, 30),
  ];
}
