// The settings of one broker.
import { settings } from "../lib/settings.js";
import { heading } from "../lib/widgets.js";

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  const id = page.path[1] ?? "";
  return [heading(`Broker ${id}`, { parent: ["Overview", "#/"] }), settings(page, "brokers", id)];
}
