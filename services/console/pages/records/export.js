// Saves all records of a topic or of a search as a file.
import { send } from "../lib/api.js";
import { field, formDialog, option, toast } from "../lib/dialog.js";
import { fill, h, select } from "../lib/dom.js";
import { counted } from "../lib/format.js";
import { parse, stringify } from "../lib/json.js";
import { LABELS } from "../lib/options.js";
import { notice, progressBar } from "../lib/widgets.js";
import { request } from "./sources.js";

const CSV_HEAD = "partition_id,offset,timestamp,key,key_format,value,value_format,headers,is_aborted";

/**
 * A spreadsheet takes a cell with one of these first characters for a formula, unless an apostrophe precedes it.
 * If it reads the file with another separator, it ignores the quotes, so cells also begin within the text.
 * @param {string | null | undefined} text
 */
function cell(text) {
  if (text === null || text === undefined) return "";
  const isFormula = /^(\s*[=+\-@]|[\t\r\n'])/.test(text) && !/^-\d+(\.\d+)?$/.test(text);
  const guarded = text.replace(/[;|\t\r\n](?=(?:"|[^\S\t\r\n])*[=+\-@])/g, "$&'");
  return `"${(isFormula ? `'${guarded}` : guarded).replaceAll('"', '""')}"`;
}

/**
 * @param {string} line Of an export whose decoded contents are strings.
 * @param {string[]} columns
 */
function csvRow(line, columns) {
  const one = /** @type {KafkaRecord & {key_decoded?: string, value_decoded?: string}} */ (parse(line));
  const key = one.key_decoded === undefined ? [one.key, one.key_format] : [one.key_decoded, "json"];
  const value = one.value_decoded === undefined ? [one.value, one.value_format] : [one.value_decoded, "json"];
  const fields = new Map(Object.entries(one.fields ?? {}));
  const cells = [...key, ...value, stringify(one.headers)].map(cell);
  const last = columns.map((path) => cell(fields.get(path)));
  return `${[one.partition_id, one.offset, one.timestamp, ...cells, one.is_aborted ?? false, ...last].join(",")}\r\n`;
}

/**
 * The pages go into blobs, which the browser moves to its disk.
 * @param {import("./sources.js").Reading} reading
 * @param {import("./selection.js").Selection} selection
 * @param {string[]} columns
 */
export async function exportRecords(reading, selection, columns) {
  const type = select({}, [
    ["jsonl", "JSON lines: all bytes, for an import"],
    ["csv", "CSV: as shown, for a spreadsheet"],
  ]);
  const [progress, closing] = [h("div", { class: "progress", role: "status" }), new AbortController()];
  const incomplete = option(LABELS.allow_incomplete, false);
  const submit = async () => {
    const isCsv = type.value === "csv";
    /** @param {string} name */
    const asJson = (name) => [name, String(reading.query[name]).replace(/_text$/, "")];
    /** @type {Query} */
    const query = {
      ...selection.query,
      paged: true,
      allow_incomplete: incomplete.input.checked,
      ...(isCsv ? {} : Object.fromEntries(["key", "value"].map(asJson))),
    };
    /** @type {BlobPart[]} */
    const parts = isCsv ? [`${[CSV_HEAD, ...columns.map(cell)].join(",")}\r\n`] : [];
    let [count, hidden, undecoded, withoutSchemas, trouble] = [0, 0, 0, 0, ""];
    do {
      const [path, all] = request(reading, "records/export", query);
      const response = await send("GET", path, { query: all, signal: closing.signal });
      /** @param {string} name */
      const header = (name) => response.headers.get(`Barnabas-${name}`);
      const lines = isCsv && (await response.text()).split("\n").slice(0, -1);
      parts.push(lines ? new Blob(lines.map((line) => csvRow(line, columns))) : await response.blob());
      count += Number(header("Records"));
      undecoded += Number(header("Undecoded-Records"));
      withoutSchemas += Number(header("Missing-Schemas"));
      hidden ||= Number(header("Hidden-Offsets"));
      trouble ||= decodeURIComponent(header("Decoding-Error") ?? "");
      fill(
        progress,
        progressBar(Number(header("Searched-Offsets")) / Number(header("Total-Offsets"))),
        counted(count, "record"),
      );
      query.cursor = header("Cursor");
    } while (query.cursor);
    const url = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
    h("a", { href: url, download: `${reading.topic}.${isCsv ? "csv" : "jsonl"}` }).click();
    setTimeout(() => URL.revokeObjectURL(url), 60_000);
    const notes = [
      `Exported ${counted(count, "record")}.`,
      hidden > 0 && `Open transactions hid the last ${counted(hidden, "offset")}.`,
      undecoded > 0 && `The file has only the bytes of ${counted(undecoded, "record")}, which could not be decoded.`,
      !isCsv && withoutSchemas > 0 && `It lacks the schemas of ${counted(withoutSchemas, "record")}.`,
      trouble && `The filter saw only the bytes of some records: ${trouble}`,
    ];
    toast(notes.filter(Boolean).join(" "));
  };
  const body = [notice("", selection.description), field("File format", type), incomplete.element, progress];
  await formDialog({ title: "Export records", body, action: "Export", submit });
  closing.abort(new Error("The export was canceled."));
}
