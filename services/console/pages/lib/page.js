// One visit of a view: its address, its requests, and the parts of it that refresh themselves.
import { ApiError, get, queryText } from "./api.js";
import { fill, h } from "./dom.js";
import { localTime } from "./format.js";
import { errorState, notice } from "./widgets.js";

// How long a new answer may be overdue before the old one gets a mark.
const PATIENCE_MS = 4000;

/**
 * The address of a view.
 * @param {string[]} segments
 * @param {Query} query
 */
export function href(segments, query = {}) {
  return `#/${segments.map(encodeURIComponent).join("/")}${queryText(query)}`;
}

/**
 * Replaces the content, and keeps the focus and the positions of scrolled tables.
 * @param {HTMLElement} element
 * @param {Child} content
 */
export function redraw(element, content) {
  const controls = () => [.../** @type {NodeListOf<HTMLElement>} */ (element.querySelectorAll("a, button"))];
  const scrolled = () => [...element.querySelectorAll(".scroll")];
  /** @param {Element | null} control */
  const identity = (control) => `${control?.getAttribute("aria-label")} ${control?.textContent}`;
  const same = identity(document.activeElement);
  const alike = () => controls().filter((control) => identity(control) === same);
  const focus = element.contains(document.activeElement) ? alike().findIndex((one) => one.matches(":focus")) : -1;
  const positions = scrolled().map((one) => one.scrollLeft);
  fill(element, content);
  if (focus >= 0) alike()[focus]?.focus({ preventScroll: true });
  if (positions.some(Boolean)) for (const [at, one] of scrolled().entries()) one.scrollLeft = positions[at] ?? 0;
}

export class Page {
  /** @type {(() => Promise<void>)[]} */
  #parts = [];
  #ending = new AbortController();
  /** Aborts when the user leaves the view. */
  signal = this.#ending.signal;
  /** How many rows each table shows. */
  rowLimits = /** @type {Map<string, number>} */ (new Map());

  /** @param {string} hash */
  constructor(hash) {
    const [path = "", query] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
    this.path = path.split("/").map(decodeURIComponent);
    this.query = new URLSearchParams(query);
  }

  end() {
    this.#ending.abort();
  }

  /**
   * Changes the address without a new visit.
   * @param {Record<string, string>} changes An empty value removes the parameter.
   */
  setQuery(changes) {
    this.query = new URLSearchParams(queryText({ ...Object.fromEntries(this.query), ...changes }));
    if (!this.signal.aborted) history.replaceState(null, "", href(this.path, Object.fromEntries(this.query)));
  }

  /**
   * @template T
   * @param {string} path
   * @param {Query} [query]
   * @returns {Promise<T>}
   */
  get(path, query) {
    return get(path, query, this.signal);
  }

  /** Loads all parts now, for example after a change. */
  async refresh() {
    await Promise.all(this.#parts.map((load) => load()));
  }

  /**
   * An element that shows what `load` returns, and loads it again while the tab is visible. Whatever keeps it from
   * that, the element says so.
   * @template T
   * @param {() => Promise<T>} load
   * @param {(data: T) => Child} show
   * @param {number} seconds
   */
  part(load, show, seconds = 5) {
    const [warning, content] = [h("div"), h("div", "stack", h("p", "loading", "Loading…"))];
    let [turn, timer, overdue, shown, shownAt] = [0, 0, 0, "", 0];
    /** @param {string} [reason] None if the content is up to date. */
    const mark = (reason) => {
      const age = `This is from ${localTime(shownAt).slice(11, 19)}, and no longer up to date.`;
      const isOld = reason !== undefined && shown !== "" && content.hasChildNodes();
      fill(warning, isOld && notice("warn", `${age} ${reason}`));
      content.classList.toggle("old", isOld);
    };
    /** @param {boolean} isForced */
    const update = async (isForced) => {
      const mine = turn;
      overdue = setTimeout(() => mark("The answer takes long."), PATIENCE_MS);
      const data = await load();
      if (mine !== turn) return;
      const [text, selection] = [JSON.stringify(data), getSelection()];
      if (!isForced && text !== shown && selection?.type === "Range" && selection.containsNode(content, true))
        return mark("It is paused while its text is selected.");
      if (isForced || text !== shown) redraw(content, show(data));
      [shown, shownAt] = [text, Date.now()];
      mark();
    };
    /** @param {boolean} isForced */
    const run = async (isForced) => {
      const [mine, began] = [++turn, performance.now()];
      clearTimeout(timer);
      clearTimeout(overdue);
      if (!isForced && document.hidden) {
        mark("It is paused while the tab is hidden.");
        return document.addEventListener("visibilitychange", () => run(false), { once: true, signal: this.signal });
      }
      try {
        await update(isForced);
      } catch (error) {
        if (mine !== turn || this.signal.aborted) return;
        const isTemporary = error instanceof ApiError && (error.status === 0 || error.status > 501);
        if (!isTemporary || !content.hasChildNodes()) shown = "";
        mark(isTemporary ? error.message : undefined);
        if (!shown)
          redraw(
            content,
            errorState(error, () => this.refresh()),
          );
      }
      if (mine !== turn) return;
      clearTimeout(overdue);
      // A slow cluster is asked less often.
      const pause = Math.max(seconds * 1000, 2 * Math.min(performance.now() - began, 6000));
      if (!this.signal.aborted) timer = setTimeout(() => this.signal.aborted || run(false), pause);
    };
    this.#parts.push(() => run(true));
    run(true);
    return h("div", "part", warning, content);
  }
}
