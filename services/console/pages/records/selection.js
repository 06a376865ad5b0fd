// Which records of a topic the user has selected: the fields, and their one value. The page's address has it.
import { fill, h, select } from "../lib/dom.js";
import { localTime, zone } from "../lib/format.js";

/**
 * The table, the count, the live view, an export and a copy all take their records from this.
 * @typedef {object} Selection
 * @property {Query} query Without the partition, which a Reading has.
 * @property {string} description
 * @property {boolean} hasFilter
 */

/** @param {string | number} time */
const fieldTime = (time) => (time === "" ? "" : localTime(time).replace(" ", "T"));

/**
 * The routes take a time without a zone as UTC, but the table shows the browser's zone.
 * @param {string} condition
 */
function withZones(condition) {
  const comparison = /(\$timestamp\s*[<>=!]+\s*)(["'])(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d(?::\d\d(?:\.\d+)?)?))?\2/g;
  return condition.replace(comparison, (whole, before, _, day, clock = "00:00") => {
    const time = new Date(`${day}T${clock}`);
    return Number.isNaN(time.getTime()) || !localTime(time.getTime()).startsWith(day)
      ? whole
      : `${before}"${time.toISOString()}"`;
  });
}

export class SelectionForm {
  #page;
  #topic;
  #changed;
  #start;
  #at = h("input", { required: true, step: "any", pattern: "\\d{1,19}" });
  #until = h("input", { type: "datetime-local", step: "any", "aria-label": "Before" });
  #span = h("span", "toolbar muted", "before", this.#until, zone());
  #partition = select({ "aria-label": "Partition" }, []);
  #text;
  #part;
  #where;
  #columns;

  /**
   * @param {import("../lib/page.js").Page} page
   * @param {string} topic
   * @param {() => unknown} changed
   * @param {[first: Child, second: Child]} buttons For the two rows.
   */
  constructor(page, topic, changed, buttons) {
    this.#page = page;
    this.#topic = topic;
    this.#changed = changed;
    const starts = /** @type {[string, string][]} */ ([
      ["", "Newest first"],
      ["oldest", "Oldest first"],
      ["time", "From time"],
      ["offset", "From offset"],
    ]);
    const parts = /** @type {[string, string][]} */ ([
      ["", "Everywhere"],
      ["key", "In keys"],
      ["value", "In values"],
      ["headers", "In headers"],
    ]);
    this.#start = select({ "aria-label": "Start" }, starts, this.#choice("start"));
    this.#part = select({ "aria-label": "Search in" }, parts, this.#choice("in"));
    this.#text = h("input", {
      type: "search",
      placeholder: "Search records",
      "aria-label": "Search records",
      maxlength: 256,
      value: this.#choice("text"),
    });
    this.#where = this.#pathBox("where", "Filter by fields", 'customer.id = 7 and $key != "a"');
    this.#columns = this.#pathBox("columns", "Columns", "customer.id, total");
    this.setPartitions(0);
    this.#shape();
    this.#at.value = this.#start.value === "time" ? fieldTime(this.#choice("at")) : this.#choice("at");
    this.#until.value = fieldTime(this.#choice("until"));
    /** @param {Event} event */
    const onsubmit = (event) => {
      event.preventDefault();
      page.setQuery({ ...this.#typed(), open: "" });
      changed();
    };
    const first = [this.#start, this.#at, this.#span, this.#partition, this.#text, this.#part];
    this.element = h(
      "form",
      { class: "stack tight", onsubmit },
      h("div", "toolbar", first, h("div", "actions", buttons[0])),
      h("div", "toolbar", this.#where, this.#columns, h("button", "", "Apply"), h("div", "actions", buttons[1])),
    );
    this.#start.addEventListener("change", () => this.#shape());
    for (const control of [this.#start, this.#partition, this.#part])
      control.addEventListener("change", () => this.element.requestSubmit());
    for (const box of [this.#text, this.#where, this.#columns])
      box.addEventListener("input", () => box.value === "" && this.element.requestSubmit());
  }

  /** @param {number} count */
  setPartitions(count) {
    const chosen = this.#partition.options.length > 0 ? this.#partition.value : this.#choice("partition");
    const numbers = Array.from({ length: count }, (_, at) => String(at));
    if (chosen !== "" && !numbers.includes(chosen)) numbers.push(chosen);
    if (this.#partition.options.length === numbers.length + 1) return;
    fill(
      this.#partition,
      new Option("All partitions", ""),
      numbers.map((number) => new Option(`Partition ${number}`, number)),
    ).value = chosen;
  }

  /** Applies what is typed, if that is new. False if it is invalid. */
  apply() {
    if (!this.element.reportValidity()) return false;
    const typed = this.#typed();
    if (Object.entries(typed).every(([name, value]) => value === this.#choice(name))) return true;
    this.#page.setQuery({ ...typed, open: "" });
    this.#changed();
    return true;
  }

  /** @returns {Selection} */
  value() {
    const [start, at, partition, text, where] = ["start", "at", "partition", "text", "where"].map((name) =>
      this.#choice(name),
    );
    const until = start === "time" ? this.#choice("until") : "";
    const parts = [
      `All records of ${partition && `partition ${partition} of `}${this.#topic}`,
      start === "time" &&
        `from ${localTime(at ?? "")} ${until ? `until before ${localTime(until)}` : "on"} (${zone()})`,
      start === "offset" && `from offset ${at} on${partition ? "" : ", in each partition,"}`,
      text && `that contain "${text}"`,
      where && `where ${where}`,
    ];
    const query = {
      where: withZones(where ?? ""),
      ...(text && { text, in: this.#choice("in"), ignore_case: true }),
      time: start === "time" ? at : null,
      end_time: until,
      first_offset: start === "offset" ? at : null,
    };
    return {
      query,
      description: `${parts.filter(Boolean).join(" ").replace(/,$/, "")}.`,
      hasFilter: Boolean(text || where),
    };
  }

  /** The paths of the fields that are columns. A comma may also be within a quoted name. */
  columns() {
    const paths = this.#choice("columns").match(/("(\\.|[^"\\])*"|'[^']*'|[^,])+/g) ?? [];
    return paths.map((path) => path.trim()).filter(Boolean);
  }

  /** @param {string} name */
  #choice(name) {
    return this.#page.query.get(name) ?? "";
  }

  #typed() {
    const start = this.#start.value;
    /** @param {HTMLInputElement} input */
    const instant = (input) => (start === "time" && input.value ? new Date(input.value).toISOString() : "");
    return {
      start,
      at: start === "offset" ? this.#at.value : instant(this.#at),
      until: instant(this.#until),
      partition: this.#partition.value,
      text: this.#text.value,
      in: this.#part.value,
      where: this.#where.value.trim(),
      columns: this.#columns.value.trim(),
    };
  }

  #shape() {
    const start = this.#start.value;
    this.#at.hidden = this.#at.disabled = start !== "time" && start !== "offset";
    this.#span.hidden = this.#until.disabled = start !== "time";
    this.#at.type = start === "time" ? "datetime-local" : "text";
    this.#at.value = start === "time" ? fieldTime(Date.now() - 3_600_000).slice(0, 16) : "0";
    this.#at.setAttribute("aria-label", start === "time" ? "Time" : "Offset");
    this.#until.value = "";
  }

  /**
   * @param {string} name
   * @param {string} label
   * @param {string} example
   */
  #pathBox(name, label, example) {
    return h("input", {
      type: "search",
      class: `mono ${name}`,
      placeholder: `${label}: ${example}`,
      "aria-label": label,
      maxlength: 1000,
      spellcheck: "false",
      autocapitalize: "off",
      value: this.#choice(name),
    });
  }
}
