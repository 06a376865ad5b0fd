// The records of a topic: loads those of the selection, and has the buttons that work on them.
import { messageOf } from "../lib/dialog.js";
import { fill, h, select } from "../lib/dom.js";
import { counted, integer } from "../lib/format.js";
import { redraw } from "../lib/page.js";
import { action, checkBox, emptyState, errorState, notice, progressBar } from "../lib/widgets.js";
import { compose } from "./compose.js";
import { FORMATS, formatNamed } from "./content.js";
import { exportRecords } from "./export.js";
import { importRecords, sendAll } from "./import.js";
import { RecordTable } from "./list.js";
import { SelectionForm } from "./selection.js";
import { arrivals, backwards, counts, forwards, matches, PAGE } from "./sources.js";

const RECORDS_MAX = 5000;
const MATCHES_AT_ONCE = 200;
const LIVE_ROWS = 50;
const LIVE_DRAW_MS = 250;

/** @type {(label: string, onclick: () => unknown) => HTMLElement} */
const button = (label, onclick) => h("button", { type: "button", onclick }, label);

export class RecordBrowser {
  #page;
  #topic;
  #table;
  #run = new AbortController();
  #status = h("div", { class: "progress", role: "status" });
  #total = h("div", { class: "progress total", role: "status" });
  #warning = h("div", "end");
  #end = h("div", "end");
  #form;
  #live = h("button", { type: "button", class: "live", onclick: () => this.#toggleLive() }, "Follow live");

  /**
   * @param {import("../lib/page.js").Page} page
   * @param {string} topic
   */
  constructor(page, topic) {
    this.#page = page;
    this.#topic = topic;
    this.#table = new RecordTable(topic, (record) => this.#resend(record));
    this.#form = new SelectionForm(page, topic, () => this.restart(), this.#buttons());
    this.element = h(
      "div",
      "stack tight",
      this.#form.element,
      h("div", "toolbar", this.#status, this.#total, this.#options()),
      this.#warning,
      this.#table.element,
      this.#end,
    );
    this.restart();
  }

  /** @param {number} count */
  setPartitions(count) {
    this.#form.setPartitions(count);
  }

  /** Loads the records that the address asks for. */
  restart() {
    this.#run.abort();
    this.#run = new AbortController();
    const reading = this.#reading(this.#run.signal);
    const [start, { query, hasFilter }] = [this.#choice("start"), this.#form.value()];
    this.#table.open(null);
    this.#table.show([]);
    this.#shapeTable();
    for (const part of [this.#warning, this.#total, this.#end]) fill(part);
    this.#live.setAttribute("aria-pressed", String(this.#page.query.has("live")));
    if (this.#page.query.has("live")) return this.#guarded(() => this.#follow(reading, query));
    // Timestamps can be in any order, so only a search finds exactly those of a span.
    if (hasFilter || start === "time" || (start === "offset" && !this.#choice("partition"))) {
      const source = matches(reading, { ...query, order: start ? "oldest" : "newest", limit: hasFilter ? null : PAGE });
      return this.#guarded(() => this.#search(source, hasFilter));
    }
    return this.#guarded(() =>
      this.#more(start ? forwards(reading, { offset: query.first_offset }) : backwards(reading)),
    );
  }

  /** @param {string} name */
  #choice(name) {
    return this.#page.query.get(name) ?? "";
  }

  #shapeTable() {
    this.#table.setShape(formatNamed(this.#choice("keys")), formatNamed(this.#choice("format")), this.#form.columns());
  }

  /**
   * @param {AbortSignal} signal
   * @param {string} [format] Instead of those of the page.
   * @returns {import("./sources.js").Reading}
   */
  #reading(signal, format) {
    const query = {
      partition: this.#choice("partition"),
      aborted: !this.#page.query.has("committed"),
      key: format ?? formatNamed(this.#choice("keys")).ask,
      value: format ?? formatNamed(this.#choice("format")).ask,
      fields: this.#form.columns().join(","),
      decode_for_filters: true,
    };
    return { topic: this.#topic, query, signal: AbortSignal.any([signal, this.#page.signal]) };
  }

  /** @param {() => Promise<void>} work */
  async #guarded(work) {
    const { signal } = this.#run;
    try {
      await work();
    } catch (error) {
      if (signal.aborted || this.#page.signal.aborted) return;
      fill(this.#status);
      fill(
        this.#end,
        errorState(error, () => this.restart()),
      );
    }
  }

  /** @returns {[Child, Child]} */
  #buttons() {
    const reading = () => this.#reading(this.#page.signal);
    const sample = () => this.#table.records.find((one) => one.value_schema?.schema_id);
    const write = async () => (await compose(this.#topic, sample())) && this.#written();
    return [
      [this.#live, action("records", "Write record", write, "primary")],
      [
        button(
          "Export",
          () => this.#form.apply() && exportRecords(reading(), this.#form.value(), this.#form.columns()),
        ),
        action("records", "Import", async () => (await importRecords(reading())) && this.#written()),
        action("records", "Send all again", () => this.#form.apply() && sendAll(reading(), this.#form.value())),
      ],
    ];
  }

  #options() {
    /** @type {(name: string, noun: string) => HTMLElement} */
    const formats = (name, noun) => {
      const onchange = () => {
        const [before, now] = [formatNamed(this.#choice(name)), formatNamed(format.value)];
        this.#page.setQuery({ [name]: format.value });
        if (now.ask === before.ask) return this.#shapeTable();
        this.#table.keepOpen();
        return this.#form.apply() && this.restart();
      };
      const format = select(
        { "aria-label": `${noun} format`, onchange },
        Object.entries(FORMATS).map(([id, { label }]) => [id, `${noun}s: ${label}`]),
        this.#choice(name),
      );
      return format;
    };
    const aborted = checkBox(this.#page, "committed", "Hide aborted", () => this.#form.apply() && this.restart());
    return h("div", "actions", aborted, formats("keys", "Key"), formats("format", "Value"));
  }

  #toggleLive() {
    if (this.#page.query.has("live")) {
      this.#page.setQuery({ live: "" });
      this.#run.abort();
      this.#live.setAttribute("aria-pressed", "false");
      fill(this.#end);
      fill(this.#status, `Paused with ${counted(this.#table.records.length, "record")}.`);
      return;
    }
    if (!this.#form.apply()) return;
    this.#page.setQuery({ live: "1" });
    this.restart();
  }

  #written() {
    this.#page.refresh();
    if (!["live", "start", "text", "where"].some((name) => this.#page.query.has(name))) this.restart();
  }

  /**
   * Reads the record again, with its bytes and decoded, whatever the page's formats are.
   * @param {KafkaRecord} shown
   */
  async #resend(shown) {
    const start = { partition: shown.partition_id, offset: shown.offset, aborted: true, fields: null };
    /** @param {string} format */
    const again = async (format) => {
      const [record] = (await forwards(this.#reading(this.#page.signal, format), start).next()).value.records;
      if (record?.offset !== shown.offset) throw new Error("The record has been deleted meanwhile.");
      return record;
    };
    const [decoded, stored] = await Promise.all([again("auto_text"), again("text")]);
    if (await compose(this.#topic, decoded, stored)) this.#written();
  }

  /** @param {AsyncGenerator<import("./sources.js").Batch>} source */
  async #more(source) {
    fill(this.#status, "Loading…");
    const { value: batch } = await source.next();
    const records = [...this.#table.records, ...batch.records];
    this.#table.show(records);
    if (this.#page.query.has("open") && records.length === batch.records.length) this.#openLinked(records[0]);
    const isForward = this.#page.query.has("start");
    fill(this.#status, `${counted(records.length, "record")}, ${isForward ? "oldest" : "newest"} first.`);
    const advice =
      this.#choice("start") === "offset"
        ? "Choose an earlier start."
        : "Write one, or follow the topic while a producer writes.";
    if (batch.isLast) fill(this.#end, records.length === 0 && emptyState("No records", advice));
    else this.#offerMore(isForward ? "Load newer records" : "Load older records", () => this.#more(source));
  }

  /** @param {KafkaRecord} [first] */
  #openLinked(first) {
    const offset = this.#choice("at");
    if (offset === "" || String(first?.offset) === offset) return this.#table.open(first ?? null);
    fill(
      this.#warning,
      notice("warn", `The record at offset ${offset} no longer exists.`, first && " These follow it."),
    );
  }

  /**
   * @param {string} label
   * @param {() => Promise<void>} work
   */
  #offerMore(label, work) {
    const full = h(
      "p",
      "muted",
      `The page holds at most ${counted(RECORDS_MAX, "record")}. Choose another start to continue.`,
    );
    const more = h("button", { type: "button" }, label);
    more.addEventListener("click", () => this.#guarded(work), { once: true });
    redraw(this.#end, this.#table.records.length >= RECORDS_MAX ? full : more);
  }

  /**
   * @param {AsyncGenerator<import("./sources.js").Batch>} source
   * @param {boolean} hasFilter
   */
  async #search(source, hasFilter) {
    const enough = this.#table.records.length + (hasFilter ? MATCHES_AT_ONCE : PAGE);
    /** @param {number | bigint} count */
    const amount = (count) => (hasFilter ? counted(count, "match", "matches") : counted(count, "record"));
    let isStopped = false;
    const [bar, text] = [h("progress", { "aria-label": "Progress of the search" }), h("span", "", "Searching…")];
    const stop = button("Stop", () => {
      isStopped = true;
    });
    fill(this.#end);
    fill(this.#status, bar, text, stop);
    for (;;) {
      const { value: batch } = await source.next();
      const [searched, total] = batch.progress;
      const records = [...this.#table.records, ...batch.records];
      this.#table.show(records);
      if (batch.trouble)
        fill(this.#warning, notice("warn", `The search saw only the bytes of some records: ${batch.trouble}`));
      bar.value = Number(searched) / Math.max(Number(total), 1);
      const found = `${amount(records.length)} in ${integer(searched)} of ${counted(total, "offset")}.`;
      text.textContent = found;
      if (!batch.isLast && !isStopped && records.length < enough) continue;
      const advice = hasFilter
        ? "Try a shorter text, search everywhere, or check the names of the fields."
        : "Choose an earlier start.";
      if (batch.isLast) {
        fill(this.#status, found);
        fill(this.#end, records.length === 0 && emptyState(hasFilter ? "No record matches" : "No records", advice));
        return;
      }
      fill(this.#status, isStopped ? `${found} The rest is not searched yet.` : `The first ${amount(records.length)}.`);
      this.#offerMore(hasFilter ? "Continue the search" : "Load newer records", () => this.#search(source, hasFilter));
      if (!isStopped && !this.#total.hasChildNodes()) this.#count(amount);
      return;
    }
  }

  /**
   * Runs to the end of the selection by itself.
   * @param {(count: bigint) => string} amount
   */
  async #count(amount) {
    const [stopping, { signal }] = [new AbortController(), this.#run];
    const [bar, text] = [progressBar(0), h("span", "", "Counting…")];
    let sum = 0n;
    fill(
      this.#total,
      bar,
      text,
      button("Stop counting", () => stopping.abort(new Error("The count was stopped."))),
    );
    try {
      for await (const { count, share } of counts(
        this.#reading(AbortSignal.any([signal, stopping.signal])),
        this.#form.value().query,
      )) {
        [sum, bar.value] = [count, share || 0];
        text.textContent = `Counted ${amount(sum)}`;
      }
      if (!signal.aborted) fill(this.#total, `${amount(sum)} in all.`);
    } catch (error) {
      if (!signal.aborted) fill(this.#total, `At least ${amount(sum)}. ${messageOf(error)}`);
    }
  }

  /**
   * Draws a few times in a second, however many records arrive.
   * @param {import("./sources.js").Reading} reading
   * @param {Query} filter
   */
  async #follow(reading, filter) {
    /** @type {KafkaRecord[]} */
    let fresh = [];
    let [received, drawn, skipped, lag, trouble, isConnected] = [0, 0, 0, 0, "", false];
    const span = filter.end_time ? ", if their time is within the span" : "";
    const draw = () => {
      drawn += fresh.length;
      // After a skip, the last records of a quiet partition come again.
      const repeated = new Set(fresh.map((one) => `${one.partition_id} ${one.offset}`));
      const earlier = this.#table.records.filter((one) => !repeated.has(`${one.partition_id} ${one.offset}`));
      this.#table.show([...fresh.reverse(), ...earlier].slice(0, LIVE_ROWS));
      fresh = [];
      const parts = [
        trouble ? `Waiting: ${trouble}` : `Live: ${counted(received, "record")} received.`,
        lag > 0 && `${counted(lag, "newer offset")} still to come.`,
        received > LIVE_ROWS &&
          lag === 0 &&
          `The newest ${LIVE_ROWS} are shown${received > drawn ? `; ${integer(received - drawn)} came too fast and were left out` : ""}.`,
        skipped > 0 && `At least ${counted(skipped, "offset")} skipped to keep up.`,
      ];
      fill(this.#status, parts.filter(Boolean).join(" "));
      fill(
        this.#end,
        received === 0 && emptyState("Waiting for records", `New records show here as they are written${span}.`),
      );
    };
    // On a slow machine, drawing takes at most a fifth of the time.
    const drawAndRest = () => {
      const began = performance.now();
      if (isConnected && !reading.signal.aborted) draw();
      this.#table.element.getBoundingClientRect(); // includes the layout in the time
      timer = setTimeout(drawAndRest, Math.max(LIVE_DRAW_MS, 4 * (performance.now() - began)));
    };
    let timer = setTimeout(drawAndRest, LIVE_DRAW_MS);
    fill(this.#status, "Connecting…");
    try {
      for await (const { records = [], ...news } of arrivals(reading, filter)) {
        isConnected = true;
        received += records.length;
        skipped += news.skipped ?? 0;
        [lag, trouble] = [news.lag ?? lag, news.trouble ?? ""];
        if (news.undecoded)
          fill(this.#warning, notice("warn", `The filter saw only the bytes of some records: ${news.undecoded}`));
        fresh = [...fresh, ...records].slice(-LIVE_ROWS);
      }
    } finally {
      clearTimeout(timer);
    }
  }
}
