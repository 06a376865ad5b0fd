// Saves records as a file.
import { h } from "../lib/dom.js";
import { stringify } from "../lib/json.js";

/**
 * A spreadsheet takes a cell with one of these first characters for a formula, unless an apostrophe precedes it.
 * @param {string | null} text
 */
function cell(text) {
  return text === null ? "" : `"${(/^(\s*[=+\-@]|[\t\r\n'])/.test(text) ? `'${text}` : text).replaceAll('"', '""')}"`;
}

/** @param {KafkaRecord[]} records */
function csv(records) {
  const rows = records.map((one) => {
    const texts = [one.key, one.key_format, one.value, one.value_format, stringify(one.headers)];
    return [one.partition_id, one.offset, one.timestamp, ...texts.map(cell), one.is_aborted ?? false].join(",");
  });
  return ["partition_id,offset,timestamp,key,key_format,value,value_format,headers,is_aborted", ...rows].map(
    (row) => `${row}\r\n`,
  );
}

/**
 * @param {string} topic
 * @param {KafkaRecord[]} records
 * @param {"jsonl" | "csv"} type
 */
export function download(topic, records, type) {
  const lines =
    type === "csv" ? csv(records) : records.map((one) => `${stringify({ ...one, offset: BigInt(one.offset) })}\n`);
  const url = URL.createObjectURL(new Blob(lines, { type: "application/octet-stream" }));
  h("a", { href: url, download: `${topic}.${type}` }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}
