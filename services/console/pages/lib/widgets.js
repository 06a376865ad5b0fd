// The small parts that all views are made of.
import { ApiError, endpoint } from "./api.js";
import { messageOf, toast } from "./dialog.js";
import { h } from "./dom.js";
import { duration, integer, localTime, NONE, UNKNOWN, words } from "./format.js";

/** @typedef {"" | "good" | "warn" | "bad"} Tone */

/**
 * @param {string} title
 * @param {{parent?: [label: string, href: string], actions?: Child, beside?: Child}} [more]
 */
export function heading(title, { parent, actions, beside } = {}) {
  document.title = `${title} – Barnabas`;
  const crumb = parent && h("a", { class: "crumb", href: parent[1] }, parent[0]);
  return h("header", "heading", h("div", "title", crumb, h("h1", "", title), beside), h("div", "actions", actions));
}

/**
 * @param {string} title
 * @param {Child[]} content
 */
export function section(title, ...content) {
  return h("section", "stack tight", h("h2", "", title), content);
}

/**
 * A button that changes something; there is none if the endpoint does not allow that.
 * @param {Change} change
 * @param {string} label
 * @param {() => unknown} act Further clicks do nothing until its promise has settled.
 * @param {"" | "primary" | "risky" | "quiet" | "quiet risky"} look
 * @param {string} [subject] For screen readers, if the label is repeated in each row.
 */
export function action(change, label, act, look = "", subject) {
  let isBusy = false;
  const onclick = async () => {
    if (isBusy) return;
    isBusy = true;
    try {
      await act();
    } catch (error) {
      toast(messageOf(error));
    }
    isBusy = false;
  };
  const name = subject && `${label} ${subject}`;
  const isAllowed = !endpoint.isReadOnly && (endpoint.changes?.includes(change) ?? true);
  return isAllowed && h("button", { type: "button", class: `action ${look}`, onclick, "aria-label": name }, label);
}

/**
 * @param {string} text
 * @param {Tone} tone
 */
export function badge(text, tone = "") {
  return h("span", `badge ${tone}`, text);
}

/** @param {string} state Of a group. */
export function stateBadge(state) {
  return badge(words(state), state === "STABLE" ? "good" : state === "EMPTY" || state === "DEAD" ? "" : "warn");
}

/**
 * @param {Int | null} value
 * @param {Int | null} withoutOffset Its part in partitions without a committed offset.
 */
export function lag(value, withoutOffset = 0) {
  if (String(value) === "0") return h("span", "muted", "Caught up");
  return [
    integer(value),
    value !== null && Number(withoutOffset) > 0 && h("div", "muted", `${integer(withoutOffset)} without an offset`),
  ];
}

/**
 * A time that is 0 when there is nothing to read.
 * @param {Int | null} ms
 */
export function lagTime(ms) {
  return ms === null ? UNKNOWN : String(ms) === "0" ? h("span", "muted", "None") : duration(Number(ms));
}

/** @param {number} share From 0 to 1; NaN, from nothing of nothing, is complete. */
export function progressBar(share) {
  return h("progress", { "aria-label": "Progress", value: Number.isNaN(share) ? 1 : share });
}

/** @param {string | null} iso */
export function time(iso) {
  return iso === null ? NONE : h("time", { datetime: iso, title: iso }, localTime(iso).slice(0, -".123".length));
}

/**
 * @param {Tone} tone
 * @param {Child[]} content
 */
export function notice(tone, ...content) {
  return h("p", `notice ${tone}`, h("span", "", content));
}

/** @param {[label: string, value: Child][]} figures */
export function stats(...figures) {
  return h(
    "dl",
    "stats",
    figures.map(([label, value]) => h("div", "", h("dt", "", label), h("dd", "", value))),
  );
}

/**
 * @param {string} current
 * @param {[id: string, label: string, href: string][]} all
 */
export function tabs(current, all) {
  const links = all.map(([id, label, href]) => h("a", { href, "aria-current": id === current && "page" }, label));
  return h("nav", { class: "tabs", "aria-label": "Parts of this page" }, links);
}

/**
 * @param {string} title
 * @param {Child} advice What to do.
 * @param {Child} [button]
 */
export function emptyState(title, advice, button) {
  return h("div", "empty", h("strong", "", title), h("p", "", advice), button);
}

/** @type {Record<number, [title: string, advice: string]>} */
const ADVICE = {
  0: ["No connection", "Check that the program still runs."],
  400: ["The request was refused", ""],
  401: ["Sign in to see this", ""],
  403: ["Not allowed", "Ask for an ACL, or sign in as another user."],
  404: ["Not found", "It may have been deleted. Check the name in the address."],
  501: ["Not available for this cluster", ""],
  503: ["There is no answer now", ""],
};

/**
 * @param {unknown} error
 * @param {() => unknown} retry
 */
export function errorState(error, retry) {
  const status = error instanceof ApiError ? error.status : -1;
  const [title, advice] = ADVICE[status] ?? ["Something went wrong", "The log of the program may have the reason."];
  const button =
    status === 401
      ? h("button", { class: "primary", onclick: () => location.reload() }, "Sign in")
      : h("button", { onclick: retry }, "Try again");
  const state = emptyState(title, `${messageOf(error).replace(/\.?$/, ".")} ${advice}`, button);
  state.setAttribute("role", "alert");
  return state;
}

/**
 * A box whose text is the parameter `filter` of the page. The key "/" focuses it.
 * @param {import("./page.js").Page} page
 * @param {string} label
 */
export function filterBox(page, label) {
  let timer = 0;
  const oninput = () => {
    page.setQuery({ filter: input.value });
    clearTimeout(timer);
    timer = setTimeout(() => page.refresh(), 120);
  };
  const value = page.query.get("filter");
  const input = h("input", { type: "search", placeholder: label, "aria-label": label, maxlength: 250, value, oninput });
  return input;
}

/**
 * The rows with a text that contains that of the filter box.
 * @template Row
 * @param {import("./page.js").Page} page
 * @param {Row[]} rows
 * @param {(row: Row) => (string | null | undefined)[]} texts
 */
export function filtered(page, rows, texts) {
  const wanted = (page.query.get("filter") ?? "").toLowerCase();
  return rows.filter((row) => texts(row).join("\n").toLowerCase().includes(wanted));
}

/**
 * A box whose state is a parameter of the page.
 * @param {import("./page.js").Page} page
 * @param {string} name
 * @param {string} label
 * @param {() => unknown} changed
 */
export function checkBox(page, name, label, changed = () => page.refresh()) {
  const onchange = () => {
    page.setQuery({ [name]: input.checked ? "1" : "" });
    changed();
  };
  const input = h("input", { type: "checkbox", checked: page.query.has(name), onchange });
  return h("label", "check", input, label);
}

/**
 * For a list without rows, if the filter is the reason.
 * @param {import("./page.js").Page} page
 */
export function noMatch(page) {
  return page.query.has("filter") && emptyState("Nothing matches the filter", "Shorten its text or clear it.");
}
