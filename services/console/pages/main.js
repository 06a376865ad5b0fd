// The frame of the console, and which view an address has.
import { ApiError, discover, endpoint, queryText } from "./lib/api.js";
import { toasts } from "./lib/dialog.js";
import { fill, h, icon, select } from "./lib/dom.js";
import { authorization, signOut, takeTokenFromLink } from "./lib/login.js";
import { href, Page } from "./lib/page.js";
import { badge, errorState } from "./lib/widgets.js";

/** @typedef {() => Promise<{view: (page: Page) => Child}>} Loader */
/**
 * @typedef {object} Area
 * @property {string} path
 * @property {string} label
 * @property {string} icon
 * @property {Loader} list
 * @property {Loader} [item] For addresses with a name after the path.
 * @property {() => boolean} [isShown] Whether the navigation has it; by default it does.
 */

/** @type {Area[]} */
const AREAS = [
  {
    path: "",
    label: "Overview",
    icon: "M2 2.5v11h12M4.5 10l3-3.5 2.5 2 3.5-4.5",
    list: () => import("./views/overview.js"),
    item: () => import("./views/broker.js"),
  },
  { path: "doctor", label: "Doctor", icon: "M1.5 8h3L6.5 3l3 10 2-5h3", list: () => import("./views/doctor.js") },
  {
    path: "timeline",
    label: "Timeline",
    icon: "M8 2a6 6 0 100 12A6 6 0 008 2M8 4.5V8l2.5 1.5",
    list: () => import("./views/timeline.js"),
    isShown: () => !endpoint.isUserOfProxy,
  },
  {
    path: "topics",
    label: "Topics",
    icon: "M2.5 4h11M2.5 8h8M2.5 12h10",
    list: () => import("./views/topics.js"),
    item: () => import("./views/topic.js"),
  },
  {
    path: "groups",
    label: "Groups",
    icon: "M6 2h4v4H6zM2 10h4v4H2zM10 10h4v4h-4zM8 6v2M4 10V8h8v2",
    list: () => import("./views/groups.js"),
    item: () => import("./views/group.js"),
  },
  {
    path: "subjects",
    label: "Subjects",
    icon: "M3.5 2h6l3 3v9h-9zM6 8h4M6 11h4",
    list: () => import("./views/subjects.js"),
    item: () => import("./views/subject.js"),
  },
  {
    path: "transactions",
    label: "Transactions",
    icon: "M5 2.5H2.5v11H5M11 2.5h2.5v11H11M5.5 8l2 2 3-4",
    list: () => import("./views/transactions.js"),
  },
  {
    path: "clients",
    label: "Clients",
    icon: "M2 3h12v8H2zM5.5 13.5h5",
    list: () => import("./views/clients.js"),
    isShown: () => !endpoint.isUserOfProxy,
  },
  {
    path: "acls",
    label: "ACLs",
    icon: "M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 015 0v2",
    list: () => import("./views/acls.js"),
  },
  {
    path: "users",
    label: "Users",
    icon: "M8 2.5a2.5 2.5 0 100 5 2.5 2.5 0 000-5M3 13.5c0-5 10-5 10 0",
    list: () => import("./views/users.js"),
    isShown: () => !endpoint.isUserOfProxy,
  },
  {
    path: "quotas",
    label: "Quotas",
    icon: "M3 12.5a6 6 0 1110 0M8 9.5L10.5 6",
    list: () => import("./views/quotas.js"),
  },
  {
    path: "backup",
    label: "Backup",
    icon: "M2 3h12v3H2zM3 6v7h10V6M6.5 8.5h3",
    list: () => import("./views/backup.js"),
    isShown: () => !endpoint.isUserOfProxy,
  },
  {
    path: "proxy",
    label: "Proxy",
    icon: "M2 5h11M10.5 2.5L13 5l-2.5 2.5M14 11H3M5.5 8.5L3 11l2.5 2.5",
    list: () => import("./views/proxy.js"),
    isShown: () => endpoint.isProxy && !endpoint.isUserOfProxy,
  },
];

const main = h("main", { tabindex: -1 });
const navigation = h("nav", { "aria-label": "Console" });
const status = h("div", "status");
/** @type {Page | undefined} */
let current;

/** @param {string} theme */
function useTheme(theme) {
  document.documentElement.dataset.theme = theme;
  localStorage.setItem("theme", theme);
}

/** @param {Event} event */
const chosen = (event) => /** @type {HTMLSelectElement} */ (event.target).value;

function drawStatus() {
  /** @param {Event} event */
  const onchange = (event) => location.assign(`${queryText({ cluster: chosen(event) })}#/`);
  /** @type {[string, string][]} */
  const themes = [
    ["system", "System theme"],
    ["light", "Light theme"],
    ["dark", "Dark theme"],
  ];
  fill(
    status,
    endpoint.isReadOnly && badge("Read-only", "warn"),
    endpoint.clusters.length > 1 && select({ "aria-label": "Cluster", onchange }, endpoint.clusters, endpoint.cluster),
    select(
      { "aria-label": "Theme", onchange: (event) => useTheme(chosen(event)) },
      themes,
      document.documentElement.dataset.theme,
    ),
    authorization() !== null && h("button", { onclick: signOut }, "Sign out"),
  );
}

/** @param {Area} [shown] */
function drawNavigation(shown) {
  const links = AREAS.filter((area) => area.isShown?.() ?? true).map((area) =>
    h("a", { href: href([area.path]), "aria-current": area === shown && "page" }, icon(area.icon), area.label),
  );
  fill(navigation, links).querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
}

async function visit() {
  takeTokenFromLink();
  const isFirst = !current;
  current?.end();
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  /** @type {Page | undefined} */
  let page;
  try {
    page = current = new Page(location.hash);
    const [first, name] = page.path;
    const area = AREAS.find((one) => one.path === (first === "brokers" ? "" : first));
    const load = name === undefined ? area?.list : area?.item;
    const [module] = await Promise.all([load?.(), endpoint.cluster || discover()]);
    if (page.signal.aborted) return;
    drawNavigation(area);
    drawStatus();
    if (!module) throw new ApiError(404, "The console has no such page.");
    fill(main, module.view(page));
    scrollTo(0, 0);
    if (!isFirst) main.focus({ preventScroll: true });
  } catch (error) {
    if (page?.signal.aborted) return;
    const shown = error instanceof URIError ? new ApiError(400, "The address has an invalid escape.") : error;
    fill(
      main,
      errorState(shown, () => location.reload()),
    );
  }
}

addEventListener("keydown", (event) => {
  const isTyping = event.target instanceof Element && event.target.closest("input, textarea, select, dialog");
  const box = main.querySelector("input[type=search]");
  if (event.key !== "/" || isTyping || !(box instanceof HTMLElement)) return;
  event.preventDefault();
  box.focus();
});
addEventListener("hashchange", visit);
addEventListener("login", drawStatus);
useTheme(localStorage.getItem("theme") ?? "system");
document.body.append(
  h("button", { class: "skip", onclick: () => main.focus() }, "Skip to the content"),
  h(
    "aside",
    "sidebar",
    h("a", { class: "brand", href: "#/" }, h("img", { src: "icon.svg", alt: "" }), "Barnabas"),
    navigation,
    status,
  ),
  main,
  toasts,
);
drawNavigation();
visit();
