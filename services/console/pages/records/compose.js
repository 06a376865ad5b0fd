// Writes a record, or sends one again. What the user does not edit keeps its bytes.
import { ApiError, call, get, own, v3 } from "../lib/api.js";
import { field, formDialog, messageOf, toast } from "../lib/dialog.js";
import { fill, h, select } from "../lib/dom.js";
import { isJson, pretty } from "../lib/json.js";
import { base64, bytesOf, hex, isBinary, keyOf, valueIn } from "./content.js";
import { exampleOf } from "./example.js";
import { hashChoice } from "./hash.js";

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
 * @param {string} part "key" or "value".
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
function schemaOf(content) {
  const schema = content?.schema;
  return schema && !schema.error && (schema.schema_id || schema.guid) ? schema : undefined;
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
  if (!isBinary(stored)) forms.set("text", stored.data.replace(/\r\n?/g, "\n")); // as a textarea does
  return forms.set("hex", hex(bytesOf(stored)));
}

/** @typedef {{example?: string, schemaId?: number, message?: string, trouble?: string}} Proposal With an example, there is a schema. */

/**
 * @param {"Key" | "Value"} label
 * @param {number} rows
 * @param {Content} [stored] Without one, an empty key is null.
 * @param {Content} [decoded] The same content, decoded.
 */
function contentEditor(label, rows, stored, decoded) {
  const part = label.toLowerCase();
  const forms = stored ? formsOf(stored, decoded) : new Map();
  let shownType = [...forms.keys()][0] ?? "text";
  let isChosen = stored !== undefined;
  /** @type {Proposal} */
  let proposal = {};
  const [input, type] = [h("textarea", { rows, spellcheck: "false" }), select({}, TYPES, shownType)];
  const warning = h("p", { class: "caution", role: "status" });
  /** @param {string} its */
  const untouched = (its) => forms.get(its) ?? (its === "schema" ? proposal.example : undefined);
  const isNull = () => type.value === "null" || (!stored && label === "Key" && input.value === "");
  const warn = () => {
    const lacksSchema = proposal.example !== undefined && type.value !== "schema" && type.value !== "null";
    fill(
      warning,
      lacksSchema ? `The topic has a schema for its ${part}s. Consumers may fail on other data.` : proposal.trouble,
    );
  };
  /** @param {string} before The text that was not edited. */
  const retype = (before) => {
    if (input.value === before || input.value === "")
      input.value = untouched(type.value) ?? (stored ? input.value : "");
    shownType = type.value;
    warn();
  };
  input.addEventListener("input", () => {
    if (type.value === "null") type.value = shownType = "text";
    warn();
  });
  type.addEventListener("change", () => {
    isChosen = true;
    retype(untouched(shownType) ?? "");
  });
  retype("");
  /** @param {Proposal} found */
  const propose = (found) => {
    const before = untouched(shownType) ?? "";
    proposal = found;
    if (!isChosen) type.value = found.example === undefined ? "text" : "schema";
    retype(before);
  };
  const isKept = () => input.value === forms.get(type.value);
  /** @param {string} topic */
  const read = (topic) => {
    if (isNull()) return undefined;
    if (stored && isKept()) return { type: "BINARY", data: base64(bytesOf(stored)) };
    if (type.value !== "schema") return { type: "BINARY", data: base64(encoded(input.value, type.value, part)) };
    const id = schemaOf(decoded)?.schema_id ?? proposal.schemaId;
    const { message } = schemaOf(decoded) ?? proposal;
    return { type: "STRING", subject: `${topic}-${part}`, schema_id: id, message, data: input.value, plain: true };
  };
  /** A header that names the old schema would make consumers misread the new prefix. */
  const staleHeader = () => (type.value === "schema" && !isKept() ? `__${part}_schema_id` : null);
  const element = [h("div", "pair uneven", field(label, input), field(`${label} type`, type)), warning];
  return { element, input, read, propose, staleHeader };
}

/** @param {KafkaRecord["headers"]} original */
function headerEditor(original) {
  const lines = original.map((header) => {
    const content = valueIn(header);
    const text = isBinary(content) ? hex(bytesOf(content)) : content.data;
    const shown = /[\r\n]/.test(text ?? "") ? JSON.stringify(text) : text;
    return {
      line: header.name.replace(/[\r\n]/g, " ") + (shown === null ? "" : `=${shown}`),
      header: { name: header.name, value: text === null ? null : base64(bytesOf(content)) },
    };
  });
  const input = h(
    "textarea",
    { rows: 2, spellcheck: "false", placeholder: "name=value" },
    lines.map(({ line }) => line).join("\n"),
  );
  const read = () => {
    const unused = [...lines];
    return input.value
      .split("\n")
      .filter(Boolean)
      .map((line) => {
        const same = unused.findIndex((one) => one.line === line);
        if (same >= 0) return unused.splice(same, 1)[0]?.header;
        const [name, value] = line.split(/=(.*)/s);
        if (value === undefined) return { name, value: null };
        const unquoted = value.startsWith('"') && isJson(value) ? JSON.parse(value) : "";
        return { name, value: base64(utf8(/[\r\n]/.test(unquoted) ? unquoted : value)) };
      });
  };
  return { element: field("Headers", input, 'One on each line. Write line breaks in quotes: name="a\\nb".'), read };
}

/**
 * The latest version of the subject or, if subjects have other names, the schema of a record of the topic.
 * Only that record tells which message of a Protobuf schema the topic has.
 * @param {string} subject
 * @param {Content} [sample]
 * @returns {Promise<Proposal>}
 */
async function proposalFor(subject, sample) {
  const { schema_id: schemaId, message } = schemaOf(sample) ?? {};
  try {
    /** @type {Subject} */
    const { versions } = await get(own("subjects", subject));
    if (message) return { example: pretty(sample?.data ?? ""), message };
    return { example: await exampleOf(subject, versions.at(-1) ?? 1).catch(() => "") };
  } catch (error) {
    if (schemaId) return { example: pretty(sample?.data ?? ""), schemaId, message };
    const hasNone = error instanceof ApiError && (error.status === 404 || error.status === 501);
    return hasNone ? {} : { trouble: `Whether the topic has a schema is not known. ${messageOf(error)}` };
  }
}

/**
 * Returns whether a record was written.
 * @param {string} topicName
 * @param {KafkaRecord} [decoded] The record to send again or, without `stored`, any record of the topic.
 * @param {KafkaRecord} [stored] The record to send again, in the formats text and base64.
 */
export function compose(topicName, decoded, stored) {
  const topic = h("input", { required: true, value: topicName });
  const partition = h("input", { type: "number", min: 0, placeholder: "By the key", value: stored?.partition_id });
  topic.addEventListener("input", () => {
    partition.value = "";
  });
  const key = contentEditor("Key", 1, stored && keyOf(stored), stored && decoded && keyOf(decoded));
  const hash = hashChoice(topic);
  // Another key or hash gives another partition.
  for (const input of [key.input, hash.input])
    input.addEventListener("input", () => {
      if (partition.valueAsNumber === stored?.partition_id) partition.value = "";
    });
  const value = contentEditor("Value", 8, stored && valueIn(stored), stored && decoded && valueIn(decoded));
  const headers = headerEditor(stored?.headers ?? []);
  // A record without its schema would stop the topic's consumers.
  const proposeSchemas = async () => {
    const name = topic.value;
    const sample = name === topicName ? decoded : undefined;
    const [ofKey, ofValue] = await Promise.all([
      proposalFor(`${name}-key`, sample && keyOf(sample)),
      proposalFor(`${name}-value`, sample && valueIn(sample)),
    ]);
    if (name !== topic.value) return;
    key.propose(ofKey);
    value.propose(ofValue);
  };
  let proposed = proposeSchemas();
  topic.addEventListener("change", () => {
    proposed = proposeSchemas();
  });
  let plainTarget = ""; // the topic about which the user was warned
  /** @param {TopicDetails | null} target */
  const confirmPlainText = async (target) => {
    if (!stored || !target?.encryption || target.encryption.key || plainTarget === topic.value) return;
    /** @type {TopicDetails} */
    const source = await get(own("topics", topicName));
    if (!source.encryption?.key) return;
    plainTarget = topic.value;
    throw new Error(`Unlike ${topicName}, the topic ${plainTarget} stores plain text. Send again to allow that.`);
  };
  const submit = async () => {
    const asSeen = () => JSON.stringify([key.read(topic.value), value.read(topic.value)]);
    const seen = asSeen();
    await proposed;
    if (asSeen() !== seen) throw new Error("The topic's schema is known now. Check the record, and send it again.");
    // Only a topic's own page can unlock it. For an unknown or hidden topic, the write has the right error.
    if (topic.value !== topicName) {
      /** @type {TopicDetails | null} */
      const target = await get(own("topics", topic.value)).catch((error) => {
        if (error.status === 404 || error.status === 403) return null;
        throw error;
      });
      if (target?.is_protected) throw new Error(`The topic ${topic.value} is protected. Unlock it on its own page.`);
      await confirmPlainText(target);
    }
    const stale = [key.staleHeader(), value.staleHeader()];
    const body = {
      partition_id: partition.value === "" ? undefined : partition.valueAsNumber,
      key: key.read(topic.value),
      value: value.read(topic.value),
      headers: headers.read().filter((one) => !stale.includes(one?.name ?? "")),
    };
    const query = { key_hash: body.key && partition.value === "" ? hash.input.value : null };
    /** @type {{partition_id: number, offset: Int, warning?: string}} */
    const written = await call("POST", v3("topics", topic.value, "records"), { query, body });
    toast(`Written to partition ${written.partition_id} of ${topic.value}, at offset ${written.offset}.`);
    if (written.warning) toast(written.warning);
  };
  const body = [
    h("div", "pair uneven", field("Topic", topic), field("Partition", partition)),
    key.element,
    value.element,
    headers.element,
    hash.element,
  ];
  return formDialog({
    title: stored ? "Send record again" : "Write record",
    body,
    action: "Send",
    submit,
    isWide: true,
  });
}
