// Writes a record, or sends one again.
import { ApiError, call, get, optional, own } from "../lib/api.js";
import { field, formDialog, messageOf, toast } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { pretty } from "../lib/json.js";
import { keyOf, valueIn } from "./content.js";
import { contentEditor, headerEditor, schemaOf } from "./editors.js";
import { examplesOf } from "./example.js";
import { hashChoice } from "./hash.js";
import { request } from "./sources.js";

/**
 * The latest version of the subject or, if subjects have other names, the schema of a record of the topic.
 * Only that record tells which message of a Protobuf schema the topic has.
 * @param {string} subject
 * @param {Content} [sample]
 * @returns {Promise<import("./editors.js").Proposal>}
 */
async function proposalFor(subject, sample) {
  const { schema_id: schemaId, message } = schemaOf(sample) ?? {};
  /** @type {[string, string][]} */
  const seen = [[message ?? "", pretty(sample?.data ?? "")]];
  try {
    /** @type {Subject | null} */
    const found = await optional(get(own("subjects", subject)));
    if (!found) return schemaId ? { examples: new Map(seen), schemaId } : {};
    const examples = await examplesOf(subject, found.versions.at(-1) ?? 1).catch(() => new Map([["", ""]]));
    const others = [...examples].filter(([name]) => name !== message?.replace(/.*\./, ""));
    return { examples: message ? new Map([...seen, ...others]) : examples };
  } catch (error) {
    return { trouble: `Whether the topic has a schema is not known. ${messageOf(error)}` };
  }
}

/** Returns a function that writes a record. While its outcome is unknown, a repetition does not store it again. */
function writerOfOneRecord() {
  let [sent, writeId, keyHash, isRepeatable] = ["", "", "", false];
  /** @type {(path: string, query: Query, body: object) => Promise<RecordWrite>} */
  return async (path, query, body) => {
    const wanted = JSON.stringify([path, query, body]);
    if (wanted !== sent) {
      /** @type {RecordWrite} */
      const checked = await call("POST", path, { query: { ...query, dry_run: true }, body });
      [sent, writeId, keyHash, isRepeatable] = [
        wanted,
        checked.write_id,
        checked.key_hash ?? "",
        checked.is_repeatable,
      ];
    }
    try {
      return await call("POST", path, { query: { ...query, write_id: writeId, key_hash: keyHash }, body });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.isOutdated) sent = "";
      if (error.status !== 0 && error.fields.is_exact !== false) throw error;
      const reason = error.status === 0 ? "The endpoint does not respond." : error.message;
      const outcome = isRepeatable ? "stores it only once, if you do not edit it" : "can store it twice";
      throw new Error(`${reason} The record may be stored. Sending it again ${outcome}.`);
    }
  };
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
  // Another key, type or hash gives another partition.
  for (const element of [key.element, hash.element])
    element.addEventListener("input", () => {
      if (partition.valueAsNumber === stored?.partition_id) partition.value = "";
    });
  const value = contentEditor("Value", 8, stored && valueIn(stored), stored && decoded && valueIn(decoded));
  const headers = headerEditor(stored?.headers ?? []);
  // A record without its schema would stop the topic's consumers. Returns why the schemas are unknown.
  const proposeSchemas = async () => {
    const name = topic.value;
    const sample = name === topicName ? decoded : undefined;
    const [ofKey, ofValue] = await Promise.all([
      proposalFor(`${name}-key`, sample && keyOf(sample)),
      proposalFor(`${name}-value`, sample && valueIn(sample)),
    ]);
    if (name !== topic.value) return "The topic was changed meanwhile.";
    key.propose(ofKey);
    value.propose(ofValue);
    return ofKey.trouble ?? ofValue.trouble;
  };
  let proposed = proposeSchemas();
  topic.addEventListener("change", () => {
    proposed = proposeSchemas();
  });
  const requireSchemas = async () => {
    const asSeen = () => JSON.stringify([key, value].map((part) => [part.read(topic.value), part.warning()]));
    const seen = asSeen();
    const trouble = await proposed;
    if (trouble) {
      proposed = proposeSchemas();
      throw new Error(`Nothing was written. ${trouble}`);
    }
    if (asSeen() !== seen) throw new Error("The topic's schema is known now. Check the record, and send it again.");
  };
  let plainTarget = ""; // the topic about which the user was warned
  const confirmPlainText = async () => {
    if (!stored || topic.value === topicName || plainTarget === topic.value) return;
    /** @type {(TopicDetails | null)[]} */
    const [source, target] = await Promise.all(
      [topicName, topic.value].map((name) => optional(get(own("topics", name)))),
    );
    if (!source?.encryption?.key || !target?.encryption || target.encryption.key) return;
    plainTarget = topic.value;
    throw new Error(`Unlike ${topicName}, the topic ${plainTarget} stores plain text. Send again to allow that.`);
  };
  const write = writerOfOneRecord();
  const submit = async () => {
    await requireSchemas();
    await confirmPlainText();
    const stale = [key.staleHeader(), value.staleHeader()];
    const body = {
      partition_id: partition.value === "" ? undefined : partition.valueAsNumber,
      key: key.read(topic.value),
      value: value.read(topic.value),
      headers: headers.read().filter((one) => !stale.includes(one.name)),
    };
    // Only a topic's own page can unlock it.
    const query = { key_hash: hash.input.value, allow_protected: topic.value === topicName };
    const written = await write(...request({ topic: topic.value, query: {} }, "records:write", query), body);
    const offset = written.offset === null ? "" : `, at offset ${written.offset}`;
    toast(`Written to partition ${written.partition_id} of ${topic.value}${offset}.`);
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
