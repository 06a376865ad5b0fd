// The table of records, and beside it the record that is open.
import { copyButton } from "../lib/copy.js";
import { fill, h, icon } from "../lib/dom.js";
import { localTime, zone } from "../lib/format.js";
import { href } from "../lib/page.js";
import { action, badge } from "../lib/widgets.js";
import { blockOf, formatNamed, keyOf, lineOf, noteOf, valueIn, wholeText } from "./content.js";

export class RecordTable {
  /** @type {Map<KafkaRecord, HTMLTableRowElement>} */
  #rows = new Map();
  /** @type {KafkaRecord[]} */
  records = [];
  /** @type {KafkaRecord | null} */
  #open = null;
  /** @type {KafkaRecord | null} */
  #reopen = null;
  #keyFormat = formatNamed(null);
  #format = formatNamed(null);
  /** @type {string[]} The paths of the fields that have a column. */
  #columns = [];
  #head = h("tr");
  #body = h("tbody");
  #detail = h("aside", { class: "card detail", "aria-label": "Record", hidden: true });
  #topic;
  #resend;

  /**
   * @param {string} topic
   * @param {(record: KafkaRecord) => unknown} resend
   */
  constructor(topic, resend) {
    this.#topic = topic;
    this.#resend = resend;
    this.card = h(
      "div",
      "card",
      h("table", { class: "records", "aria-label": "records" }, h("thead", "", this.#head), this.#body),
    );
    this.element = h("div", { class: "split", hidden: true }, this.card, this.#detail);
    this.element.addEventListener("keydown", (event) => this.#press(event));
  }

  /**
   * Leaves the rows that stay in place, so that they keep the focus.
   * @param {KafkaRecord[]} records
   */
  show(records) {
    this.records = records;
    const wanted = new Set(records);
    for (const [record, row] of this.#rows) {
      if (wanted.has(record)) continue;
      row.remove();
      this.#rows.delete(record);
    }
    let next = this.#body.firstChild;
    for (const record of records) {
      const row = this.#rows.get(record) ?? this.#row(record);
      if (row === next) next = row.nextSibling;
      else this.#body.insertBefore(row, next);
    }
    this.card.style.setProperty("--digits", String(Math.max(6, ...records.map((one) => String(one.offset).length))));
    this.element.hidden = records.length === 0;
    if (records.length === 0 || !this.#reopen) return;
    const { partition_id: partition, offset } = this.#reopen;
    this.#reopen = null;
    this.open(records.find((one) => one.partition_id === partition && one.offset === offset) ?? null);
  }

  /** Opens the present record again if it is among the next ones that are shown. */
  keepOpen() {
    this.#reopen = this.#open;
  }

  /**
   * @param {import("./content.js").Format} keyFormat
   * @param {import("./content.js").Format} format Of values and headers.
   * @param {string[]} columns
   */
  setShape(keyFormat, format, columns) {
    const records = this.records;
    [this.#keyFormat, this.#format, this.#columns] = [keyFormat, format, columns];
    /** @param {string} label */
    const head = (label) => h("th", { scope: "col", class: label.toLowerCase() }, label);
    const fields = columns.map((path) => h("th", { scope: "col", class: "path", title: path }, path));
    const time = h("th", { scope: "col", class: "time", title: zone() }, `Time (${zone()})`);
    fill(this.#head, time, ["Partition", "Offset", "Key"].map(head), fields, head("Value"));
    this.card.classList.toggle("with-fields", columns.length > 0);
    this.card.style.setProperty("--fields", String(columns.length));
    this.show([]);
    this.show(records);
    this.open(this.#open);
  }

  /** @param {KafkaRecord | null} record */
  open(record) {
    if (this.#open) this.#rows.get(this.#open)?.removeAttribute("aria-current");
    this.#open = record;
    this.#detail.hidden = record === null;
    if (record === null) return;
    this.#rows.get(record)?.setAttribute("aria-current", "true");
    const link = href(["topics", this.#topic], {
      start: "offset",
      at: record.offset,
      partition: record.partition_id,
      open: 1,
    });
    const close = h(
      "button",
      { class: "quiet", "aria-label": "Close", onclick: () => this.#close() },
      icon("M4 4l8 8M12 4l-8 8"),
    );
    /** @type {(label: string, content: Content, format: import("./content.js").Format) => Child} */
    const part = (label, content, format) => [
      h(
        "h3",
        "",
        label,
        content.data !== null && [
          h("span", "muted aside", noteOf(content)),
          copyButton(label.toLowerCase(), () => wholeText(content, format)),
        ],
      ),
      blockOf(content, format),
    ];
    const headers = record.headers.map((one) => [
      h("dt", "", one.name),
      h(
        "dd",
        "",
        lineOf(valueIn(one), this.#format, 16_384),
        one.value !== null && copyButton(`header ${one.name}`, () => wholeText(valueIn(one), this.#format)),
      ),
    ]);
    fill(
      this.#detail,
      h(
        "header",
        "",
        h("h2", "", h("a", { href: link }, `Partition ${record.partition_id}, offset ${record.offset}`)),
        copyButton("link", () => new URL(link, location.href).href),
        action("records", "Send again", () => this.#resend(record)),
        close,
      ),
      h("p", "muted", record.timestamp, record.is_aborted && badge("Its transaction was aborted", "bad")),
      part("Key", keyOf(record), this.#keyFormat),
      part("Value", valueIn(record), this.#format),
      headers.length > 0 && [h("h3", "", "Headers"), h("dl", "facts mono headers", headers)],
    );
  }

  #close() {
    if (this.#open) this.#rows.get(this.#open)?.querySelector("button")?.focus();
    this.open(null);
  }

  /** @param {KafkaRecord} record */
  #row(record) {
    const name = `Open partition ${record.partition_id}, offset ${record.offset}`;
    const [day, clock] = localTime(record.timestamp).split(" ");
    const fields = new Map(Object.entries(record.fields ?? {}));
    const row = h(
      "tr",
      { class: record.is_aborted && "aborted", onclick: () => this.open(record) },
      h("td", "time", h("button", { type: "button", "aria-label": name }, h("span", "day", `${day} `), clock)),
      h("td", "partition", String(record.partition_id)),
      h("td", "offset", String(record.offset)),
      h("td", "key", lineOf(keyOf(record), this.#keyFormat)),
      this.#columns.map((path) =>
        h(
          "td",
          "path",
          fields.has(path) && lineOf({ data: fields.get(path) ?? "", format: "text" }, formatNamed("text")),
        ),
      ),
      h("td", "value", record.is_aborted && badge("Aborted", "bad"), lineOf(valueIn(record), this.#format)),
    );
    this.#rows.set(record, row);
    return row;
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    if (event.key === "Escape") return this.#close();
    const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
    const at = this.records.findIndex((record) => this.#rows.get(record)?.contains(document.activeElement));
    const record = this.records[at + step];
    if (step === 0 || at < 0 || !record) return;
    event.preventDefault();
    this.#rows.get(record)?.querySelector("button")?.focus();
    if (this.#open) this.open(record);
  }
}
