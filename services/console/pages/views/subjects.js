// The subjects of the schema registry.
import { ApiError, own } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { UNKNOWN } from "../lib/format.js";
import { href } from "../lib/page.js";
import { registerSchema } from "../lib/register.js";
import { table, wantedRows } from "../lib/table.js";
import { action, emptyState, filterBox, heading, noMatch } from "../lib/widgets.js";

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  const register = async () => {
    const subject = await registerSchema();
    if (subject !== null) location.hash = href(["subjects", subject]);
  };
  const actions = h("div", { hidden: true }, action("schemas", "Register schema", register, "primary"));
  /** @returns {Promise<List<SubjectSummary> | string>} A text says how to get a registry. */
  const load = async () => {
    try {
      return await page.get(own("subjects"), { ...wantedRows(page, "subjects"), details: true });
    } catch (error) {
      if (error instanceof ApiError && error.status === 501) return error.message;
      throw error;
    }
  };
  /** @param {List<SubjectSummary> | string} list */
  const show = (list) => {
    actions.hidden = typeof list === "string";
    if (typeof list === "string") return emptyState("No schema registry", list);
    if (list.data.length === 0)
      return noMatch(page) || emptyState("No subjects yet", "A serializer registers its schema when it first writes.");
    /** @type {import("../lib/table.js").Column<SubjectSummary>[]} */
    const columns = [
      { label: "Subject", cell: ({ subject }) => h("a", { href: href(["subjects", subject]) }, subject), look: "name" },
      { label: "Type", cell: (row) => row.type ?? UNKNOWN },
      { label: "Compatibility", cell: (row) => row.compatibility ?? UNKNOWN },
      { label: "Versions", cell: (row) => String(row.versions?.length ?? UNKNOWN), look: "number" },
      { label: "Latest version", cell: (row) => String(row.versions?.at(-1) ?? UNKNOWN), look: "number" },
    ];
    return h("div", "cards", table(page, "subjects", list.data, columns, list.total_count));
  };
  return [
    heading("Subjects", { actions }),
    h("div", "toolbar", filterBox(page, "Filter subjects")),
    page.part(load, show, 15),
  ];
}
