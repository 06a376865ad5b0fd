// The fields for a key, a value and the headers. What the user does not edit keeps its bytes.
import { field } from "../lib/dialog.js";
import { difference } from "../lib/difference.js";
import { fill, h, icon, select } from "../lib/dom.js";
import { isJson, pretty } from "../lib/json.js";
import { base64, bytesOf, hex, isBinary, valueIn } from "./content.js";

/** @param {string} text */
const utf8 = (text) => new TextEncoder().encode(text);

/** @type {[string, string][]} */
const TYPES = [
  ["text", "Text"],
  ["json", "JSON"],
  ["schema", "Schema"],
  ["long", "Long"],
  ["integer", "Integer"],
  ["hex", "Hex"],
  ["null", "Null"],
];

/**
 * Throws if the text does not have the type.
 * @param {string} text
 * @param {string} type
 * @param {string} part Such as "key".
 */
function encoded(text, type, part) {
  if (type === "json" && !isJson(text)) throw new Error(`The ${part} is not valid JSON.`);
  if (type === "long" || type === "integer") {
    const bits = type === "long" ? 64 : 32;
    const number = /^\s*-?\d{1,19}\s*$/.test(text) ? BigInt(text) : null;
    if (number === null || BigInt.asIntN(bits, number) !== number)
      throw new Error(`The ${part} is not a whole number of ${bits} bits.`);
    return encoded(
      BigInt.asUintN(bits, number)
        .toString(16)
        .padStart(bits / 4, "0"),
      "hex",
      part,
    );
  }
  if (type !== "hex") return utf8(text);
  const digits = text.replace(/\s/g, "");
  if (/[^\da-f]/i.test(digits) || digits.length % 2 === 1)
    throw new Error(`The ${part} needs two hexadecimal digits for each byte.`);
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/** @param {Content} [content] */
export function schemaOf(content) {
  const schema = content?.schema;
  return schema && !schema.error && (schema.schema_id || schema.guid) ? schema : undefined;
}

/**
 * A text area has only LF. Lines that stay get their old ends again, and new ones that of the line before.
 * @param {string} edited
 * @param {string} original
 */
function withLineEnds(edited, original) {
  const ends = original.match(/\r\n?|\n/g) ?? [];
  if (ends.every((end) => end === "\n")) return edited;
  let [text, at, end, pending] = ["", 0, ends[0] ?? "", ""];
  for (const line of difference(original.split(/\r\n?|\n/), edited.split("\n"))) {
    if (line.mark !== "+") end = ends[at++] ?? end;
    if (line.mark !== "-") [text, pending] = [text + pending + line.text, end];
  }
  return text;
}

/**
 * The texts that stand for the bytes of a content, by type. The first is the best one to edit.
 * @param {Content} stored
 * @param {Content} [decoded]
 */
function formsOf(stored, decoded) {
  const type = schemaOf(decoded) ? "schema" : decoded?.schema?.error ? "" : (decoded?.schema?.type ?? "").toLowerCase();
  /** @type {Map<string, string>} */
  const forms = new Map();
  if (stored.data === null) return forms.set("null", "");
  if (/^(schema|long|integer)$/.test(type)) forms.set(type, pretty(decoded?.data ?? ""));
  if (!isBinary(stored)) {
    const text = stored.data.replace(/\r\n?/g, "\n"); // as a text area does
    if (/^\s*[{[]/.test(text) && isJson(text)) forms.set("json", text);
    forms.set("text", text);
  }
  return forms.set("hex", hex(bytesOf(stored)));
}

/**
 * A text with its type.
 * @param {number} rows
 * @param {[string, string][]} types
 * @param {Content} [stored]
 * @param {Content} [decoded] The same content, decoded.
 */
function typedText(rows, types, stored, decoded) {
  const forms = stored ? formsOf(stored, decoded) : new Map();
  let shownType = [...forms.keys()].find((one) => types.some(([known]) => known === one)) ?? "text";
  const [input, type] = [h("textarea", { rows, spellcheck: "false" }), select({}, types, shownType)];
  input.value = forms.get(shownType) ?? "";
  input.addEventListener("input", () => {
    if (type.value === "null") type.value = shownType = "text";
  });
  // Another type shows the same record. An edited text stays as it is, and gets the new meaning.
  type.addEventListener("change", () => {
    if (input.value === forms.get(shownType) || (stored && input.value === ""))
      input.value = forms.get(type.value) ?? forms.get("text") ?? forms.get("schema") ?? input.value;
    shownType = type.value;
  });
  const isKept = () => input.value === forms.get(type.value);
  /** @param {string} part Such as "key". */
  const bytes = (part) => {
    if (stored && isKept()) return base64(bytesOf(stored));
    const isText = forms.has("text") && /^(text|json)$/.test(type.value);
    return base64(encoded(isText ? withLineEnds(input.value, stored?.data ?? "") : input.value, type.value, part));
  };
  return { input, type, isKept, bytes };
}

/**
 * What the registry says about the keys or the values of a topic.
 * @typedef {object} Proposal
 * @property {Map<string, string>} [examples] None without a schema. By the message of a Protobuf schema, the usual
 *   one first; otherwise there is one, without a name.
 * @property {number} [schemaId]
 * @property {string} [trouble] Why it is not known whether there is a schema.
 */

/**
 * @param {"Key" | "Value"} label
 * @param {number} rows
 * @param {Content} [stored] Without one, an empty key is null.
 * @param {Content} [decoded]
 */
export function contentEditor(label, rows, stored, decoded) {
  const part = label.toLowerCase();
  const { input, type, isKept, bytes } = typedText(rows, TYPES, stored, decoded);
  const [warning, message] = [h("p", { class: "caution", role: "status" }), select({}, [])];
  const choice = field(`${label} message`, message);
  const own = schemaOf(decoded);
  /** @type {Proposal} */
  let proposal = {};
  let [isChosen, example] = [stored !== undefined, ""];
  // Only an empty field of a new record gets an example.
  const update = () => {
    const isUntouched = !stored && (input.value === example || input.value === "");
    example = (type.value === "schema" && proposal.examples?.get(message.value)) || "";
    if (isUntouched) input.value = example;
    choice.hidden = type.value !== "schema" || message.options.length < 2 || own !== undefined;
    warn();
  };
  const warn = () => {
    const lacksSchema = proposal.examples && type.value !== "schema" && type.value !== "null";
    fill(
      warning,
      lacksSchema ? `The topic has a schema for its ${part}s. Consumers may fail on other data.` : proposal.trouble,
    );
  };
  input.addEventListener("input", warn);
  message.addEventListener("change", update);
  type.addEventListener("change", () => {
    isChosen = true;
    update();
  });
  /** @param {Proposal} found */
  const propose = (found) => {
    proposal = found;
    fill(
      message,
      [...(found.examples?.keys() ?? [])].map((name) => new Option(name, name)),
    );
    if (!isChosen) type.value = found.examples ? "schema" : "text";
    update();
  };
  /** @param {string} topic */
  const read = (topic) => {
    if (type.value === "null" || (!stored && label === "Key" && input.value === "")) return undefined;
    if (type.value !== "schema" || (stored && isKept())) return { type: "BINARY", data: bytes(part) };
    return {
      type: "STRING",
      subject: `${topic}-${part}`,
      schema_id: own?.schema_id ?? proposal.schemaId,
      message: own ? own.message : message.value || undefined,
      data: input.value,
      plain: true,
    };
  };
  /** A header that names the old schema would make consumers misread the new prefix. */
  const staleHeader = () => (type.value === "schema" && !isKept() ? `__${part}_schema_id` : null);
  const element = h(
    "div",
    "stack",
    h("div", "pair uneven", field(label, input), field(`${label} type`, type)),
    choice,
    warning,
  );
  update();
  return { element, read, propose, staleHeader, warning: () => warning.textContent };
}

/** @param {KafkaRecord["headers"]} original */
export function headerEditor(original) {
  const types = TYPES.filter(([type]) => /^(text|hex|null)$/.test(type));
  /** @type {Map<HTMLElement, () => {name: string, value: string | null} | null>} */
  const rows = new Map();
  const list = h("div", "stack tight");
  /** @param {KafkaRecord["headers"][number]} [header] */
  const add = (header) => {
    const name = h("input", { class: "mono", "aria-label": "Header name", placeholder: "Name", value: header?.name });
    const lines = Math.min(header?.value?.split("\n").length ?? 1, 6);
    const { input, type, bytes } = typedText(lines, types, header && valueIn(header));
    input.setAttribute("aria-label", "Header value");
    type.setAttribute("aria-label", "Header type");
    const remove = h("button", { type: "button", "aria-label": "Remove header" }, icon("M4 4l8 8M12 4l-8 8"));
    const row = list.appendChild(h("div", "header-row", name, input, type, remove));
    remove.addEventListener("click", () => rows.delete(row) && row.remove());
    const shownName = name.value; // without line breaks
    rows.set(row, () => {
      if (!header && name.value === "" && input.value === "") return null;
      const own = header && name.value === shownName ? header.name : name.value.trim();
      if (own.includes("\ufffd")) throw new Error(`The name of the header ${own} is not text, so it cannot be kept.`);
      if (own === "" && !header) throw new Error("A header has no name.");
      return { name: own, value: type.value === "null" ? null : bytes(`header ${own}`) };
    });
    return name;
  };
  for (const header of original) add(header);
  const more = h("button", { type: "button", onclick: () => add().focus() }, "Add header");
  const element = h("div", "field", h("span", "", "Headers"), list, h("div", "", more));
  return { element, read: () => [...rows.values()].flatMap((read) => read() ?? []) };
}
