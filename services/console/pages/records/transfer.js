// Writes many records in parts, after a preview of all of them. No part is written twice.
import { ApiError } from "../lib/api.js";
import { messageOf, toast } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { counted, integer } from "../lib/format.js";
import { previewDialog } from "../lib/preview.js";
import { notice, progressBar } from "../lib/widgets.js";

const SHOWN_REFUSALS = 20;
const ATTEMPTS_WITHOUT_ANSWER = 3;

/**
 * @template Place
 * @typedef {object} Step One request for the part at a place.
 * @property {RecordTransfer | null} answer Null for a part without records.
 * @property {Place} place At which the same part begins again.
 * @property {Place | null} next
 * @property {number} share Of all parts up to this one.
 * @property {string} note
 */
/**
 * @template Place
 * @typedef {{first: Place, ask: (place: Place, query: Query) => Promise<Step<Place>>}} Source
 */

/**
 * @param {Set<string>} texts
 * @param {number} count
 */
function refusals(texts, count) {
  const shown = [...texts].slice(0, SHOWN_REFUSALS);
  const rest = count > shown.length ? [`and ${integer(count - shown.length)} more`] : [];
  return (
    count > 0 && [
      notice("warn", `${counted(count, "record")} cannot be written.`),
      h("pre", "", [...shown, ...rest].join("\n")),
    ]
  );
}

/** @template Place */
class Transfer {
  /** @type {{place: Place, writeId: string, isRepeatable: boolean}[]} Those that are left, as the preview has seen them. */
  #parts = [];
  /** @type {Set<string>} */
  #refused = new Set();
  #progress = h("div", "progress");
  #skips = false;
  #planned = 0;
  /** @type {Place} Of the first part that is not complete. */
  #rest;
  /** That part may be written further than `written` says. */
  isInDoubt = false;
  /** Some of its records may be written. */
  #isTouched = false;
  written = 0;
  hasBegun = false;
  /** @type {Promise<unknown>} Settles when no part is being written. */
  idle = Promise.resolve();
  #source;
  #verbs;

  /**
   * @param {Source<Place>} source
   * @param {[present: string, past: string]} verbs
   */
  constructor(source, verbs) {
    this.#source = source;
    this.#verbs = verbs;
    this.#rest = source.first;
  }

  summary() {
    return `${this.#verbs[1]} ${this.isInDoubt ? "at least " : ""}${counted(this.written, "record")}`;
  }

  /**
   * Of all that is left.
   * @param {HTMLElement} output
   * @returns {Promise<import("../lib/preview.js").Preview>}
   */
  async preview(output) {
    /** @type {Set<string>} */
    const warnings = new Set();
    let [count, refusedCount, note] = [0, 0, ""];
    [this.#parts, this.#refused] = [[], new Set()];
    /** @type {Place | null} */
    let place = this.#rest;
    while (place !== null && output.isConnected) {
      const query = { dry_run: true, skip_refused: true };
      /** @type {Step<Place>} */
      const { answer, ...step } = await this.#source.ask(place, query);
      if (answer?.records_count)
        this.#parts.push({ place: step.place, writeId: answer.write_id, isRepeatable: answer.is_repeatable });
      for (const text of answer?.refused ?? []) this.#refused.add(text);
      for (const text of answer?.warnings ?? []) warnings.add(text);
      count += answer?.records_count ?? 0;
      refusedCount += answer?.refused_count ?? 0;
      [place, note] = [step.next, step.note];
      fill(output, h("div", "progress", progressBar(step.share), `Checked ${counted(count, "record")}`));
    }
    [this.#skips, this.#planned] = [refusedCount > 0, this.written + count];
    const doubt = "The first part was written in part before. Its records may be written a second time.";
    const content = [
      this.hasBegun && notice("", `${this.summary()} so far. This is the rest.`),
      this.#isTouched && notice("bad", doubt),
      fill(this.#progress, `The preview found ${counted(count, "record")}. ${note}`),
      [...warnings].map((warning) => notice("warn", warning)),
      refusals(this.#refused, refusedCount),
    ];
    const [verb] = this.#verbs;
    const start = this.#skips ? `Skip ${integer(refusedCount)} and ${verb.toLowerCase()}` : verb;
    /** @type {import("../lib/preview.js").Preview} */
    const shown = { content, label: `${start} ${counted(count, "record")}` };
    if (count > 0)
      shown.run = () => {
        const running = this.#run(shown, output);
        this.idle = Promise.allSettled([running]);
        return running;
      };
    return shown;
  }

  /**
   * @param {import("../lib/preview.js").Preview} shown
   * @param {HTMLElement} output
   */
  async #run(shown, output) {
    shown.isBegun = this.hasBegun = true;
    shown.label = "Continue";
    const previewed = new Set(this.#refused);
    try {
      while (this.#parts.length > 0 && output.isConnected) {
        await this.#writePart();
        fill(this.#progress, progressBar(this.written / this.#planned), this.summary());
      }
    } catch (error) {
      fill(this.#progress, progressBar(this.written / this.#planned), this.summary());
      if (!(error instanceof ApiError) || error.isOutdated) throw error;
      if (error.fields.is_refusal) [this.#skips, shown.label] = [true, "Skip refused records and continue"];
      const promise = this.#isRepeatable() ? "Continuing writes the rest once." : "Continuing can duplicate records.";
      const reason = error.status === 0 ? "The endpoint does not respond." : messageOf(error);
      throw new Error(`${this.summary()} of ${integer(this.#planned)}. ${reason} ${promise}`);
    }
    if (this.written === this.#planned || !output.isConnected) return true;
    const late = new Set([...this.#refused].filter((text) => !previewed.has(text)));
    fill(output, notice("", `${this.summary()}.`), refusals(late, this.#planned - this.written));
    [shown.label, shown.run] = ["Close", async () => true];
    return false;
  }

  #isRepeatable() {
    return !this.isInDoubt || this.#parts[0]?.isRepeatable;
  }

  async #writePart() {
    const [part] = this.#parts;
    for (let attempt = 1; part; attempt++) {
      this.#rest = part.place;
      try {
        const { answer } = await this.#source.ask(part.place, { write_id: part.writeId, skip_refused: this.#skips });
        this.written += answer?.records_count ?? 0;
        for (const text of answer?.refused ?? []) this.#refused.add(text);
        this.isInDoubt = this.#isTouched = false;
        return this.#parts.shift();
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        const { write_id: writeId, records_count: count = 0, is_exact: isExact, error_code: code } = error.fields;
        const isLost = code === undefined && (error.status === 0 || error.status >= 500);
        this.written += count;
        part.writeId = writeId ?? part.writeId;
        this.isInDoubt = writeId ? !isExact : this.isInDoubt || isLost;
        this.#isTouched ||= this.isInDoubt || count > 0;
        if (!isLost || attempt === ATTEMPTS_WITHOUT_ANSWER || !this.#isRepeatable()) throw error;
        await new Promise((resolve) => setTimeout(resolve, 1000));
      }
    }
  }
}

/**
 * Returns whether records may have been written.
 * @template Place
 * @param {string} title
 * @param {[present: string, past: string]} verbs
 * @param {Child} inputs
 * @param {() => Promise<Source<Place>>} open For the present input.
 */
export async function transferDialog(title, verbs, inputs, open) {
  let transfer = /** @type {Transfer<Place> | null} */ (null);
  /** @param {HTMLElement} output */
  const preview = async (output) => {
    if (!transfer?.hasBegun) transfer = new Transfer(await open(), verbs);
    return transfer.preview(output);
  };
  const isComplete = await previewDialog({ title, inputs, preview });
  if (!transfer?.hasBegun) return false;
  await transfer.idle;
  toast(`${transfer.summary()}${isComplete ? "" : " before you canceled"}.`);
  return true;
}
