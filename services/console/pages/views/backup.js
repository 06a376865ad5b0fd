// The history of the backup, and the restore of a topic from it.
import { ApiError, call, get, optional, v3 } from "../lib/api.js";
import { field } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { counted, duration, integer, localTime, size, zone } from "../lib/format.js";
import { href } from "../lib/page.js";
import { previewDialog } from "../lib/preview.js";
import { table } from "../lib/table.js";
import {
  action,
  badge,
  emptyState,
  filterBox,
  filtered,
  heading,
  noMatch,
  notice,
  section,
  stats,
  time,
} from "../lib/widgets.js";

/** @typedef {import("../lib/page.js").Page} Page */

const RESTORES = "barnabas/v1/backup/restores";
const SHOWN_POINTS = 20;
const SHOWN_RESTORES = 2;
// Each load lists the object store, which costs money.
const HISTORY_SECONDS = 600;

/** @param {string} iso */
const exactTime = (iso) => `${localTime(iso)} (${zone()})`;

/** @param {Restore} restore */
function report(restore) {
  const omitted = restore.omitted_lines_count;
  const lines = omitted > 0 ? [`(${counted(omitted, "earlier line")})`, ...restore.lines] : restore.lines;
  return [
    restore.problems.map((problem) => notice("bad", problem)),
    lines.length > 0 && h("pre", { class: "lines", tabindex: 0 }, lines.join("\n")),
  ];
}

/**
 * Returns the dry run when it has ended.
 * @param {object} wanted
 * @param {HTMLElement} output Shows the lines so far. The wait ends when it leaves the document.
 */
async function dryRun(wanted, output) {
  /** @type {Restore} */
  let restore = await call("POST", RESTORES, { body: { ...wanted, dry_run: true } });
  while (restore.state === "RUNNING" && output.isConnected) {
    fill(output, h("p", "loading", "Reading the backup…"), report(restore));
    await new Promise((resolve) => setTimeout(resolve, 300));
    restore = await get(`${RESTORES}/${restore.restore_id}`);
  }
  return restore;
}

/** @param {string} topic */
const exists = async (topic) => (await optional(get(v3("topics", topic)))) !== null;

/**
 * Starts a restore only after it has shown the dry run of the same request.
 * @param {Page} page
 * @param {string} topic
 * @param {string} at The time of a point, so that a newer point cannot take its place.
 * @param {() => unknown} started
 */
async function restoreDialog(page, topic, at, started) {
  const isTaken = await exists(topic).catch(() => false);
  if (page.signal.aborted) return;
  const value = isTaken ? `${topic}-restored` : topic;
  const name = h("input", { required: true, maxlength: 249, pattern: "[a-zA-Z0-9._\\-]+", value });
  const fewer = h("input", { type: "checkbox" });
  /** @param {HTMLElement} output */
  const preview = async (output) => {
    const wanted = { topic, at, as: name.value, fewer_replicas: fewer.checked };
    const plan = await dryRun(wanted, output);
    const run = () => call("POST", RESTORES, { body: wanted });
    return { content: report(plan), label: plan.problems.length > 0 ? "Restore anyway" : "Restore", run };
  };
  const hint = "With another name, the original topic and its groups stay as they are.";
  const inputs = [
    h("p", "subject", topic),
    h("p", "", `As it was at ${exactTime(at)}. The records keep their offsets. Any later ones do not return.`),
    field("Restore as", name, hint),
    h("label", "check", fewer, "Accept fewer replicas if brokers are missing"),
  ];
  if (await previewDialog({ title: "Restore topic", inputs, preview })) started();
}

/** @param {Restore} restore */
function restoreCard(restore) {
  const { topic, as, at, state } = restore;
  const target = state === "DONE" ? h("a", { href: href(["topics", as]) }, as) : as;
  return h(
    "article",
    { class: "card restore stack tight", "aria-label": `Restore of ${as}` },
    h(
      "header",
      "",
      h("h2", "", as !== topic && `${topic} as `, target),
      state === "RUNNING"
        ? badge("Running", "warn")
        : state === "DONE"
          ? badge("Done", "good")
          : badge("Failed", "bad"),
    ),
    h("p", "muted", at && `As it was at ${exactTime(at)}. `, "Started at ", time(restore.started_at), "."),
    state === "RUNNING" && h("progress", { "aria-label": "Progress" }),
    report(restore),
  );
}

/**
 * A part that is empty while there is no restore, or if the user may not see them.
 * @param {Page} page
 */
function restoresPart(page) {
  let isRefused = false;
  const load = async () => {
    if (isRefused) return [];
    /** @type {{data: Restore[]} | null} */
    const list = await page.get(RESTORES).catch((error) => {
      isRefused = error instanceof ApiError && [403, 501].includes(error.status);
      if (isRefused) return null;
      throw error;
    });
    return list?.data.filter((one) => !one.dry_run) ?? [];
  };
  /** @param {Restore[]} restores */
  const show = (restores) => {
    if (restores.length === 0) return null;
    const earlier = restores.slice(SHOWN_RESTORES).filter((one) => one.state !== "RUNNING");
    const failed = earlier.filter((one) => one.state === "FAILED").length;
    const summary = `${counted(earlier.length, "earlier restore")}${failed > 0 ? `, ${failed} failed` : ""}`;
    return section(
      "Restores",
      restores.filter((one) => !earlier.includes(one)).map(restoreCard),
      earlier.length > 0 &&
        h("details", "", h("summary", "", summary), h("div", "stack tight", earlier.map(restoreCard))),
    );
  };
  return page.part(load, show, 1);
}

/**
 * @param {Page} page
 * @param {Backup} backup
 */
function timeChoice(page, backup) {
  /** @param {string} at */
  const go = (at) => {
    page.setQuery({ at });
    return page.refresh();
  };
  const value = backup.time && localTime(backup.time).slice(0, -".123".length).replace(" ", "T");
  const input = h("input", { type: "datetime-local", step: 1, required: true, "aria-label": "Time", value });
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    // The end of that second, so that the time of a listed point selects this point.
    go(new Date(new Date(input.value).getTime() + 999).toISOString());
  };
  const place = backup.points.findIndex((point) => point.time === backup.time);
  /** @type {(label: string, point?: BackupPoint) => Child} */
  const step = (label, point) =>
    h("button", { type: "button", disabled: !point, onclick: () => point && go(point.time) }, label);
  return h(
    "form",
    { class: "toolbar", onsubmit },
    input,
    h("span", "muted", zone()),
    h("button", "", "Show"),
    step("Earlier", backup.points[place - 1]),
    step("Later", backup.points[place + 1]),
    h("button", { type: "button", onclick: () => go("") }, "Newest"),
  );
}

/**
 * @param {Page} page
 * @param {Backup} backup
 * @param {(topic: string, at: string) => Child} restoreButton
 */
function pointTopics(page, { time: at, topics }, restoreButton) {
  if (at === null) return emptyState("The backup has no point that early", "Choose a later time.");
  const rows = filtered(page, topics, (row) => [row.topic_name]);
  return [
    h("p", "", "The point of ", h("time", { datetime: at }, exactTime(at)), ` has ${counted(topics.length, "topic")}.`),
    rows.length === 0
      ? noMatch(page)
      : table(page, "topics", rows, [
          {
            label: "Topic",
            cell: (row) => [row.topic_name, !row.is_complete && [" ", badge("Incomplete", "warn")]],
            sort: (row) => row.topic_name,
            look: "name",
          },
          { label: "Partitions", cell: (row) => integer(row.partitions_count), look: "number" },
          { label: "Offsets", cell: (row) => integer(row.offsets_count), look: "number" },
          { label: "Size", cell: (row) => size(row.size_bytes), sort: (row) => row.size_bytes, look: "number" },
          { label: "", cell: (row) => restoreButton(row.topic_name, at), look: "buttons" },
        ]),
  ];
}

/**
 * @param {Page} page
 * @param {Backup} backup
 */
function history(page, backup) {
  const [oldest, newest] = [backup.points[0], backup.points.at(-1)];
  if (!oldest || !newest)
    return emptyState(
      "The backup has no point yet",
      "The brokers write one in each interval if barnabas.backup.interval.ms is set.",
      h("button", { onclick: () => page.refresh() }, "Look again"),
    );
  const started = () => page.refresh().then(() => scrollTo(0, 0));
  /** @type {(topic: string, at: string) => Child} */
  const restoreButton = (topic, at) =>
    action("create-topics", "Restore", () => restoreDialog(page, topic, at, started), "quiet", topic);
  const deleted = filtered(page, backup.deleted_topics, (row) => [row.topic_name]);
  /** @param {BackupPoint} point */
  const link = (point) =>
    point.time === backup.time
      ? [time(point.time), " ", badge("Shown")]
      : h("a", { href: href(["backup"], { at: point.time }) }, time(point.time));
  return [
    stats(
      ["Oldest point", time(oldest.time)],
      ["Newest point", time(newest.time)],
      ["Points", integer(backup.points_count)],
      ["Kept for", duration(Number(backup.retention_ms))],
    ),
    deleted.length > 0 &&
      section(
        "Deleted topics",
        table(page, "deleted", deleted, [
          { label: "Topic", cell: (row) => row.topic_name, sort: (row) => row.topic_name, look: "name" },
          { label: "Last in the backup", cell: (row) => time(row.last_time), sort: (row) => row.last_time },
          { label: "", cell: (row) => restoreButton(row.topic_name, row.last_time), look: "buttons" },
        ]),
      ),
    section("Topics at a time", timeChoice(page, backup), pointTopics(page, backup, restoreButton)),
    section(
      "Points",
      backup.points.length < backup.points_count &&
        h(
          "p",
          "muted",
          `These are ${backup.points.length} of ${integer(backup.points_count)}. A time above finds any other.`,
        ),
      table(page, "points", [...backup.points].reverse(), [
        { label: "Time", cell: link },
        { label: "Topics", cell: (row) => integer(row.topics_count), look: "number" },
        { label: "Size", cell: (row) => size(row.size_bytes), look: "number" },
      ]),
    ),
  ];
}

/** @param {Page} page */
export function view(page) {
  /** @returns {Promise<Backup | string>} */
  const read = () =>
    page.get("barnabas/v1/backup", { at: page.query.get("at"), limit: SHOWN_POINTS }).catch((error) => {
      if (error instanceof ApiError && error.status === 501) return error.message;
      throw error;
    });
  /** @type {Promise<Backup | string> | undefined} */
  let last;
  let filter = page.query.get("filter");
  // Another filter needs no request.
  const load = () => {
    if (!last || filter === page.query.get("filter")) last = read();
    filter = page.query.get("filter");
    return last;
  };
  /** @param {Backup | string} backup */
  const show = (backup) =>
    typeof backup === "string" ? emptyState("There is no backup here", backup) : history(page, backup);
  return [
    heading("Backup", { actions: filterBox(page, "Filter topics") }),
    restoresPart(page),
    page.part(load, show, HISTORY_SECONDS),
  ];
}
