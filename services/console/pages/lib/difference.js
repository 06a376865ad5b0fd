// The difference between two texts, by lines.

// Beyond this many pairs of lines, all lines between the equal start and the equal end count as changed.
const PAIRS_MAX = 4_000_000;

/** @typedef {{mark: " " | "-" | "+", text: string}} Line */

/**
 * All lines of both texts, with a longest common subsequence unmarked.
 * @param {string[]} before
 * @param {string[]} after
 * @returns {Line[]}
 */
export function difference(before, after) {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [old, now] = [before.slice(head, before.length - tail), after.slice(head, after.length - tail)];
  const width = now.length + 1;
  const compares = old.length * now.length <= PAIRS_MAX;
  // How many lines the rests have in common.
  const common = new Uint16Array(compares ? (old.length + 1) * width : 0);
  /** @type {(left: number, right: number) => number} */
  const at = (left, right) => common[left * width + right] ?? 0;
  for (let left = old.length - 1; compares && left >= 0; left--)
    for (let right = now.length - 1; right >= 0; right--)
      common[left * width + right] =
        old[left] === now[right] ? at(left + 1, right + 1) + 1 : Math.max(at(left + 1, right), at(left, right + 1));
  /** @type {Line[]} */
  const lines = before.slice(0, head).map((text) => ({ mark: " ", text }));
  for (let [left, right] = [0, 0]; left < old.length || right < now.length;) {
    if (old[left] === now[right]) {
      lines.push({ mark: " ", text: old[left++] ?? "" });
      right++;
    } else if (right === now.length || (left < old.length && at(left + 1, right) >= at(left, right + 1))) {
      lines.push({ mark: "-", text: old[left++] ?? "" });
    } else {
      lines.push({ mark: "+", text: now[right++] ?? "" });
    }
  }
  for (const text of after.slice(after.length - tail)) lines.push({ mark: " ", text });
  return lines;
}
