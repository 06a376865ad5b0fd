// The subjects of the schema registry.
import { own } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { href } from "../lib/page.js";
import { table, wantedRows } from "../lib/table.js";
import { emptyState, filterBox, heading, noMatch } from "../lib/widgets.js";

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  /** @param {List<{subject: string}>} list */
  const show = ({ data, total_count: total }) => {
    if (total === 0)
      return noMatch(page) || emptyState("No subjects yet", "A serializer registers its schema when it first writes.");
    /** @type {import("../lib/table.js").Column<{subject: string}>[]} */
    const columns = [
      { label: "Subject", cell: ({ subject }) => h("a", { href: href(["subjects", subject]) }, subject), look: "name" },
    ];
    return table(page, "subjects", data, columns, total);
  };
  return [
    heading("Subjects"),
    h("div", "toolbar", filterBox(page, "Filter subjects")),
    page.part(() => page.get(own("subjects"), wantedRows(page, "subjects")), show, 15),
  ];
}
