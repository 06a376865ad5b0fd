// Registers a schema, after the registry's verdict.
import { call, get, optional, own } from "./api.js";
import { field, toast } from "./dialog.js";
import { h, select } from "./dom.js";
import { isJson, pretty } from "./json.js";
import { previewDialog } from "./preview.js";
import { notice } from "./widgets.js";

/** @param {string} line Such as "com.example.Address address-value 1". */
function referenceOf(line) {
  const [, name, subject, version] = /^\s*(\S+)\s+(.*\S)\s+(-?\d{1,9})\s*$/.exec(line) ?? [];
  if (!version) throw new Error(`A reference needs a name, a subject and a version: ${line}`);
  return { name, subject, version: Number(version) };
}

/**
 * The first submission shows the verdict, and the second one registers. Returns the subject, or null.
 * @param {string} [name] Of the subject that gets a new version.
 * @param {SubjectVersion} [base] The version to edit.
 */
export async function registerSchema(name, base) {
  const subject = h("input", {
    required: true,
    value: name,
    readonly: name !== undefined,
    placeholder: "orders-value",
  });
  const type = select(
    {},
    [
      ["AVRO", "Avro"],
      ["PROTOBUF", "Protobuf"],
      ["JSON", "JSON Schema"],
    ],
    base?.type,
  );
  const text = base && isJson(base.schema) ? pretty(base.schema) : base?.schema;
  const schema = h("textarea", { rows: 14, required: true, spellcheck: "false" }, text);
  const known = base?.references.map((one) => `${one.name} ${one.subject} ${one.version}`).join("\n");
  const references = h("textarea", { rows: 2, spellcheck: "false" }, known);
  const preview = async () => {
    const lines = references.value.split("\n").filter((line) => line.trim());
    const body = { type: type.value, schema: schema.value, references: lines.map(referenceOf) };
    const path = own("subjects", subject.value.trim(), "versions");
    /** @type {[SchemaVerdict, Subject | null]} */
    const [answer, existing] = await Promise.all([
      call("POST", path, { body: { ...body, dry_run: true } }),
      name === undefined ? optional(get(own("subjects", subject.value.trim()))) : null,
    ]);
    const run = async () => {
      /** @type {SchemaVerdict} */
      const { version } = await call("POST", path, { body });
      toast(version ? `Registered as version ${version}.` : "Registered.");
    };
    const isAccepted = answer.is_accepted && answer.version === null;
    const content = [
      isAccepted && notice("good", "The schema is valid, and the subject accepts it."),
      isAccepted && existing && notice("warn", "The subject exists, so this becomes its latest version."),
      answer.version !== null && notice("", `The subject already has this schema, as version ${answer.version}.`),
      answer.problems.map((problem) => notice("bad", problem)),
    ];
    return { content, label: "Register", run: isAccepted ? run : undefined };
  };
  const inputs = [
    h("div", "pair uneven", field("Subject", subject), field("Type", type)),
    field("Schema", schema),
    field("References", references, "Optional, one on each line: name, subject and version, with spaces between."),
  ];
  const title = name === undefined ? "Register schema" : "New version";
  return (await previewDialog({ title, inputs, preview, label: "Check" })) ? subject.value.trim() : null;
}
