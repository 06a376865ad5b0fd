// Shows the hash by which a topic's keys were placed, and lets the user choose another one.
import { get } from "../lib/api.js";
import { field, messageOf } from "../lib/dialog.js";
import { fill, h, select } from "../lib/dom.js";
import { counted } from "../lib/format.js";
import { LABELS } from "../lib/options.js";
import { request } from "./sources.js";

/** @type {[string, string][]} */
const HASHES = [
  ["auto", "As in the latest records"],
  ["murmur2", "murmur2 (Java)"],
  ["crc32", "crc32 (librdkafka)"],
  ["fnv1a", "fnv1a (Sarama)"],
  ["fnv1a_reference", "fnv1a_reference (Sarama's reference hash)"],
];

/** @param {{key_hash: string | null, keys_count: number, matches: Record<string, number>}} found */
function evidence({ key_hash: hash, keys_count: keys, matches }) {
  if (keys === 0) return "There is only one partition or no recent key, so the default is murmur2.";
  if (hash) return `The latest records have ${hash}: it fits ${matches[hash]} of ${counted(keys, "key")}.`;
  const fits = Object.entries(matches).map(([name, count]) => `${name} fits ${count}`);
  const verdict = matches.murmur2 === keys ? "The default is murmur2." : "The hash is unclear, so choose one.";
  return `${verdict} Of ${counted(keys, "key")}, ${fits.join(", ")}.`;
}

/** @param {string | HTMLInputElement} target The topic, or the input with its name. */
export function hashChoice(target) {
  const [input, hint] = [select({}, HASHES, "auto"), h("span", "hash-hint")];
  const name = () => (typeof target === "string" ? target : target.value);
  const look = async () => {
    const topic = name();
    if (topic === "") return;
    const [path, query] = request({ topic, query: {} }, "records/key-hash", {});
    const text = await get(path, query).then(evidence, (error) => `The hash is not known. ${messageOf(error)}`);
    if (topic === name()) fill(hint, text);
  };
  if (typeof target !== "string") target.addEventListener("change", look);
  fill(hint, "It places the records that have a key and no partition.");
  void look();
  return { element: field(LABELS.key_hash, input, hint), input };
}
