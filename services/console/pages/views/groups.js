// The list of groups of all types.
import { own } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { integer, NONE, words } from "../lib/format.js";
import { href } from "../lib/page.js";
import { table, wantedRows } from "../lib/table.js";
import { emptyState, filterBox, heading, lag, lagTime, noMatch, stateBadge } from "../lib/widgets.js";

/** @param {GroupSummary} group */
function topicsOf({ topics }) {
  const shown = 3;
  const links = topics
    .slice(0, shown)
    .map((name, at) => [at > 0 && ", ", h("a", { href: href(["topics", name]) }, name)]);
  return [links, topics.length > shown && h("span", "muted", ` and ${topics.length - shown} more`)];
}

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  /** @param {List<GroupSummary>} list */
  const show = ({ data, total_count: total }) => {
    if (total === 0)
      return (
        noMatch(page) || emptyState("No groups yet", "Start a consumer with a group.id, and its group shows here.")
      );
    /** @type {import("../lib/table.js").Column<GroupSummary>[]} */
    const columns = [
      { label: "Group", cell: (row) => h("a", { href: href(["groups", row.group_id]) }, row.group_id), look: "name" },
      { label: "Type", cell: (row) => words(row.type), sort: (row) => row.type },
      { label: "State", cell: (row) => stateBadge(row.state), sort: (row) => row.state },
      { label: "Topics", cell: topicsOf, look: "text" },
      { label: "Members", cell: (row) => integer(row.members_count), sort: (row) => row.members_count, look: "number" },
      {
        label: "Lag",
        cell: (row) => (row.topics.length > 0 ? lag(row.lag, row.lag_without_offset) : NONE),
        sort: (row) => row.lag,
        look: "number",
      },
      {
        label: "Oldest unread",
        cell: (row) => (row.topics.length > 0 ? lagTime(row.lag_ms) : NONE),
        sort: (row) => row.lag_ms,
        look: "number",
      },
    ];
    return h("div", "cards", table(page, "groups", data, columns, total));
  };
  return [
    heading("Groups"),
    h("div", "toolbar", filterBox(page, "Filter groups")),
    page.part(() => page.get(own("groups"), wantedRows(page, "groups")), show),
  ];
}
