// Numbers, sizes and times as text.

/** For a figure that could not be read, and for one that does not exist. */
export const [UNKNOWN, NONE] = ["Unknown", "–"];
/** Of all times that the console shows and takes. The first call is slow. */
export const zone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/**
 * With all its digits.
 * @param {Int | bigint | null} value
 */
export function integer(value) {
  return value === null ? UNKNOWN : String(value).replace(/\B(?=(\d{3})+$)/g, ",");
}

/**
 * "1 topic", "2 topics".
 * @param {Int | bigint} count
 * @param {string} noun
 */
export function counted(count, noun, plural = `${noun}s`) {
  return `${integer(count)} ${String(count) === "1" ? noun : plural}`;
}

/**
 * Null if a part is unknown.
 * @param {(Int | null)[]} values
 */
export function sum(values) {
  return values.includes(null) ? null : String(values.reduce((all, one) => all + BigInt(one ?? 0), 0n));
}

/** @param {Int | null} bytes */
export function size(bytes) {
  if (bytes === null) return UNKNOWN;
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(Number(bytes), 1)) / 10), units.length - 1);
  return `${(Number(bytes) / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${units[power]}`;
}

/** @param {number} ms */
export function duration(ms) {
  /** @type {[number, string][]} */
  const units = [
    [86_400_000, "d"],
    [3_600_000, "h"],
    [60_000, "min"],
    [1000, "s"],
  ];
  const [length, unit] = units.find(([one]) => ms >= one) ?? [1, "ms"];
  return `${Number((Math.max(ms, 0) / length).toFixed(ms < 10 * length ? 1 : 0))} ${unit}`;
}

/**
 * "2026-01-31 12:00:00.123" in the browser's time zone.
 * @param {string | number} time
 */
export function localTime(time) {
  const date = new Date(time);
  const shifted = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return Number.isNaN(shifted.getTime()) ? String(time) : shifted.toISOString().replace("T", " ").slice(0, -1);
}

/**
 * "PREPARING_REBALANCE" becomes "Preparing rebalance".
 * @param {string} name
 */
export function words(name) {
  return name.charAt(0) + name.slice(1).toLowerCase().replaceAll("_", " ");
}

/**
 * In quotes if a page would hide its spaces.
 * @param {string} name
 */
export function exact(name) {
  return /^\s|\s$|:\s|\s\s/.test(name) ? `"${name.replaceAll(" ", "\u00a0")}"` : name;
}

/**
 * "orders 0, 1; payments 3".
 * @param {PartitionName[]} partitions Sorted.
 */
export function partitionList(partitions) {
  const parts = partitions.map(({ topic_name: topic, partition_id: number }, at) =>
    topic === partitions[at - 1]?.topic_name ? `, ${number}` : `${at > 0 ? "; " : ""}${topic} ${number}`,
  );
  return parts.join("");
}
