// Cuts the file of an import into the bodies of requests, as apps/import_parts.h does for the command.
const [PART_BYTES, PART_RECORDS, RECORD_BYTES_MAX] = [1 << 20, 4000, 8 << 20];

/**
 * The positions behind the first records: lines, or items of an array with their commas.
 * @param {Uint8Array} bytes
 * @param {boolean} continuesArray
 */
function recordEnds(bytes, continuesArray) {
  const ends = [];
  let [depth, isInArray, isInString] = [continuesArray ? 1 : 0, continuesArray, false];
  for (let at = 0; at < bytes.length && ends.length < PART_RECORDS; at++) {
    const sign = String.fromCharCode(bytes[at] ?? 0);
    if (sign === "\n" && (depth <= 0 || isInString)) ends.push(at + 1);
    if (sign === "\\") at++;
    if (sign === '"') isInString = !isInString;
    if (isInString) continue;
    if (depth === 0) isInArray = sign === "[";
    if (sign === "[" || sign === "{") depth++;
    if (sign === "]" || sign === "}") depth--;
    if (sign === "," && depth === 1 && isInArray) ends.push(at + 1);
  }
  return ends;
}

/**
 * UTF-16, as Windows saves it, cannot be cut at bytes.
 * @param {Blob} file
 */
export async function inUtf8(file) {
  const mark = new Uint8Array(await file.slice(0, 2).arrayBuffer()).join();
  const encoding = mark === "255,254" ? "utf-16le" : mark === "254,255" ? "utf-16be" : null;
  return encoding ? new Blob([new TextDecoder(encoding, { fatal: true }).decode(await file.arrayBuffer())]) : file;
}

/** @typedef {{start: number, line: number, isInArray: boolean}} FilePlace */

/**
 * The whole records from `place` on that fit into one request. White space has no body.
 * @param {Blob} file
 * @param {FilePlace} place
 * @returns {Promise<{body: Blob | null, next: FilePlace}>}
 */
export async function partOf(file, place, most = PART_BYTES) {
  const read = new Uint8Array(await file.slice(place.start, place.start + most).arrayBuffer());
  const ends = recordEnds(read, place.isInArray);
  const end = ends.length < PART_RECORDS && place.start + read.length === file.size ? read.length : ends.at(-1);
  if (end === undefined) {
    if (most < RECORD_BYTES_MAX) return partOf(file, place, RECORD_BYTES_MAX);
    throw new Error("The record has more than 8 MiB. The command barnabas import takes longer ones.");
  }
  const [bytes, start] = [read.subarray(0, end), place.start + end];
  const isInArray = start < file.size && bytes.at(-1) === ",".charCodeAt(0);
  const body = new Blob([place.isInArray ? "[" : "", ...(isInArray ? [bytes.subarray(0, -1), "]"] : [bytes])]);
  const line = place.line + bytes.filter((byte) => byte === 10).length;
  return { body: place.isInArray || bytes.some((byte) => byte > 32) ? body : null, next: { start, line, isInArray } };
}
