// The dialogs that write many records: those of a file, or those of a selection.
import { call, endpoint } from "../lib/api.js";
import { field, messageOf, option } from "../lib/dialog.js";
import { h, select } from "../lib/dom.js";
import { counted, integer } from "../lib/format.js";
import { LABELS } from "../lib/options.js";
import { notice } from "../lib/widgets.js";
import { hashChoice } from "./hash.js";
import { inUtf8, partOf } from "./parts.js";
import { request } from "./sources.js";
import { transferDialog } from "./transfer.js";

/** @typedef {import("./sources.js").Reading} Reading */

/** @param {Reading} reading */
export function importRecords({ topic }) {
  const chooser = h("input", { type: "file", required: true });
  const partitions = select({}, [
    ["", "As in the file, if they fit"],
    ["true", "As in the file"],
    ["false", "By the keys"],
  ]);
  const timestamps = option("Keep the timestamps", true);
  const [plain, expired] = [option(LABELS.allow_plain_text, false), option(LABELS.allow_expired, false)];
  const [hash, ids] = [hashChoice(topic), option(LABELS.keep_schema_ids, false)];
  /** @returns {Promise<import("./transfer.js").Source<import("./parts.js").FilePlace>>} */
  const open = async () => {
    const file = await inUtf8(chooser.files?.[0] ?? new Blob());
    // The page offers an import into a protected topic only after it was unlocked.
    const [path, common] = request({ topic, query: {} }, "records:import", {
      keep_partitions: partitions.value,
      keep_timestamps: timestamps.input.checked,
      key_hash: hash.input.value,
      keep_schema_ids: ids.input.checked,
      allow_protected: true,
      allow_expired: expired.input.checked,
      allow_plain_text: plain.input.checked,
    });
    // A dry run registers no schema, so its ids are of no use for a write.
    let [previewIds, writtenIds, aborted] = ["", "", 0];
    /** @type {(place: import("./parts.js").FilePlace, more: Query) => Promise<import("./transfer.js").Step<import("./parts.js").FilePlace>>} */
    const ask = async (place, more) => {
      const { body, next } = await partOf(file, place);
      const query = { ...common, ...more, first_line: place.line, schema_ids: more.dry_run ? previewIds : writtenIds };
      /** @type {RecordImport | null} */
      const answer =
        body &&
        (await call("POST", path, { query, body }).catch((error) => {
          if (!more.dry_run || place.start === 0) throw error;
          throw new Error(`In the part that begins at line ${integer(place.line)}: ${messageOf(error)}`);
        }));
      common.key_hash = answer?.key_hash ?? common.key_hash;
      previewIds = answer?.schema_ids ?? previewIds;
      if (!more.dry_run) writtenIds = answer?.schema_ids ?? writtenIds;
      aborted = more.dry_run ? aborted + (answer?.aborted_count ?? 0) : 0;
      const note = aborted > 0 ? `It leaves out ${counted(aborted, "aborted record")}.` : "";
      return { answer, place, next: next.start < file.size ? next : null, share: next.start / file.size, note };
    };
    return { first: { start: 0, line: 1, isInArray: false }, ask };
  };
  const inputs = [
    field("File", chooser, "The JSON lines of an export or of kcat -J, or an array of them."),
    h("div", "pair", field("Partitions", partitions), hash.element),
    h("div", "stack tight", timestamps.element, ids.element, expired.element, plain.element),
  ];
  return transferDialog(`Import into ${topic}`, ["Import", "Imported"], inputs, open);
}

/**
 * @param {Reading} reading
 * @param {import("./selection.js").Selection} selection
 */
export function sendAll(reading, selection) {
  const target = h("input", { required: true, maxlength: 249, autocomplete: "off" });
  const [partitions, timestamps] = [option("Keep the partitions", false), option("Keep the timestamps", false)];
  const hash = hashChoice(target);
  const [expired, incomplete] = [option(LABELS.allow_expired, false), option(LABELS.allow_incomplete, false)];
  const plain = option(LABELS.allow_plain_text, false);
  /** @returns {Promise<import("./transfer.js").Source<string>>} A place is a cursor, which leaves out later records. */
  const open = async () => {
    let [hidden, trouble] = [0, ""]; // they may come with different parts
    const body = {
      to_topic: target.value,
      allow_expired: expired.input.checked,
      allow_plain_text: plain.input.checked,
      key_hash: hash.input.value,
      keep_partitions: partitions.input.checked,
      keep_timestamps: timestamps.input.checked,
    };
    const common = { ...selection.query, allow_incomplete: incomplete.input.checked, aborted: null, fields: null };
    /** @type {(cursor: string, more: Query) => Promise<import("./transfer.js").Step<string>>} */
    const ask = async (cursor, { dry_run: isDryRun, ...more }) => {
      const [path, query] = request(reading, "records:copy", { ...common, ...more, cursor });
      /** @type {RecordCopy} */
      const answer = await call("POST", path, { query, body: { ...body, dry_run: isDryRun } });
      body.key_hash = answer.key_hash ?? body.key_hash;
      hidden ||= Number(answer.hidden_offsets);
      trouble ||= answer.decoding_error ?? "";
      const notes = [
        hidden > 0 && `Open transactions hide the last ${counted(hidden, "offset")}.`,
        trouble && `The filter saw only the bytes of some records: ${trouble}`,
      ];
      const share = Number(answer.searched_offsets) / Number(answer.total_offsets);
      return { answer, place: answer.first_cursor, next: answer.cursor, share, note: notes.filter(Boolean).join(" ") };
    };
    return { first: "", ask };
  };
  const hint = "The records keep their keys, values and headers, and also stay here. Aborted ones are left out.";
  const options = [partitions, timestamps, expired, incomplete, ...(endpoint.isProxy ? [plain] : [])];
  const inputs = [
    notice("", selection.description),
    h("div", "pair", field("To topic", target, hint), hash.element),
    h(
      "div",
      "stack tight",
      options.map((one) => one.element),
    ),
  ];
  return transferDialog("Send records to another topic", ["Send", "Sent"], inputs, open);
}
