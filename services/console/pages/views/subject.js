// One subject: a version of its schema, and how that differs from another one.
import { own } from "../lib/api.js";
import { copyButton } from "../lib/copy.js";
import { difference } from "../lib/difference.js";
import { h, select } from "../lib/dom.js";
import { words } from "../lib/format.js";
import { isJson, pretty } from "../lib/json.js";
import { href } from "../lib/page.js";
import { registerSchema } from "../lib/register.js";
import { table } from "../lib/table.js";
import { action, heading, section, stats } from "../lib/widgets.js";

/** @param {SubjectVersion} version */
function linesOf({ schema }) {
  return (isJson(schema) ? pretty(schema) : schema).trimEnd().split("\n");
}

/**
 * @param {SubjectVersion} shown
 * @param {SubjectVersion | null} other
 */
function schemaBlock(shown, other) {
  if (!other) return h("pre", "schema", linesOf(shown).join("\n"));
  const lines = difference(linesOf(other), linesOf(shown)).map(({ mark, text }) =>
    h(mark === "+" ? "ins" : mark === "-" ? "del" : "span", "", `${mark} ${text}\n`),
  );
  return h("pre", "schema compared", lines);
}

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  const name = page.path[1] ?? "";
  /** @type {(number: string) => Promise<SubjectVersion>} */
  const version = (number) => page.get(own("subjects", name, "versions", number));
  const load = async () => {
    /** @type {Subject} */
    const subject = await page.get(own("subjects", name));
    const base = page.query.get("compare");
    const shown = await version(page.query.get("version") ?? String(subject.versions.at(-1)));
    return { subject, shown, other: base ? await version(base) : null };
  };
  /** @type {(label: string, parameter: string, choices: [string, string][], value: string) => Child} */
  const chooser = (label, parameter, choices, value) => {
    const onchange = () => {
      page.setQuery({ [parameter]: control.value });
      page.refresh();
    };
    const control = select({ "aria-label": label, onchange }, choices, value);
    return control;
  };
  /** @param {SubjectVersion} base */
  const edit = async (base) => {
    if ((await registerSchema(name, base)) === null) return;
    page.setQuery({ version: "", compare: String(base.version) });
    page.refresh();
  };
  /** @param {Awaited<ReturnType<typeof load>>} loaded */
  const show = ({ subject, shown, other }) => {
    const block = schemaBlock(shown, other);
    const change = block.querySelector("ins, del");
    // The block has its size only when it is in the page.
    if (change) requestAnimationFrame(() => change.scrollIntoView({ block: "center" }));
    /** @type {(label: string) => [string, string][]} */
    const choices = (label) => subject.versions.map((number) => [String(number), `${label} ${number}`]);
    /** @type {import("../lib/table.js").Column<SubjectVersion["references"][number]>[]} */
    const columns = [
      { label: "Name", cell: (row) => row.name, look: "name" },
      {
        label: "Subject",
        cell: (row) => h("a", { href: href(["subjects", row.subject], { version: row.version }) }, row.subject),
        look: "name",
      },
      { label: "Version", cell: (row) => String(row.version), look: "number" },
    ];
    const bases = choices("Changes since version");
    return [
      stats(
        ["Type", shown.type],
        ["Schema id", String(shown.schema_id)],
        ["Versions", String(subject.versions.length)],
        ["Compatibility", subject.compatibility && words(subject.compatibility)],
      ),
      h(
        "div",
        "toolbar",
        chooser("Version", "version", choices("Version"), String(shown.version)),
        chooser("Compare", "compare", [["", "No comparison"], ...bases], String(other?.version ?? "")),
        other && !change && h("span", "muted", "The texts are the same."),
        h(
          "div",
          "actions",
          copyButton("schema", () => linesOf(shown).join("\n")),
          action("schemas", "Edit", () => edit(shown)),
        ),
      ),
      block,
      shown.references.length > 0 && section("References", table(page, "references", shown.references, columns)),
    ];
  };
  return [heading(name, { parent: ["Subjects", href(["subjects"])] }), page.part(load, show, 15)];
}
