// The clients that are connected to this node or proxy.
import { ApiError, endpoint, own } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { integer, NONE, size, sum } from "../lib/format.js";
import { href } from "../lib/page.js";
import { table } from "../lib/table.js";
import { checkBox, emptyState, filterBox, filtered, heading, noMatch, time } from "../lib/widgets.js";

/** @typedef {{all: Connection[]}} Members */

/**
 * One row for the connections that differ only in their ports.
 * @param {Connection[]} connections
 */
function clientsOf(connections) {
  /** @type {Map<string, Record<"id" | "software" | "version" | "host" | "principal" | "listener", string> & Members>} */
  const clients = new Map();
  for (const one of connections) {
    const names = {
      id: one.client_id || NONE,
      software: one.software_name || NONE,
      version: one.software_version ?? "",
      host: one.host ?? one.client?.replace(/:\d+$/, "") ?? "",
      principal: one.principal || NONE,
      listener: one.listener ?? one.cluster ?? "",
    };
    const key = JSON.stringify(names);
    if (!clients.has(key)) clients.set(key, { ...names, all: [] });
    clients.get(key)?.all.push(one);
  }
  return Array.from(clients.values(), ({ all, ...names }) => ({
    ...names,
    count: all.length,
    since: all.map((one) => one.opened_at).sort()[0] ?? null,
    written: sum(all.map((one) => one.received_bytes)),
    read: sum(all.map((one) => one.sent_bytes)),
  }));
}

/** @param {Connection} connection */
function isNode({ software_name: software, client_id: id }) {
  return software === "barnabas" && (id?.startsWith("broker-") ?? false);
}

/** @param {import("../lib/page.js").Page} page */
export function view(page) {
  /** @returns {Promise<(List<Connection> & {node_id?: number}) | null>} */
  const load = () =>
    page.get(endpoint.isProxy ? "barnabas/v1/proxy/connections" : own("connections")).catch((error) => {
      if (error instanceof ApiError && error.status === 501) return null;
      throw error;
    });
  /** @param {Awaited<ReturnType<typeof load>>} list */
  const show = (list) => {
    if (list === null)
      return emptyState(
        "Only a broker or a proxy knows its clients",
        "Open the console of a Barnabas broker, or connect the clients through barnabas proxy.",
      );
    const rows = filtered(
      page,
      clientsOf(list.data.filter((one) => page.query.has("nodes") || !isNode(one))),
      (row) => [row.id, row.software, row.host, row.principal, row.listener],
    );
    const scope =
      !endpoint.isProxy &&
      h("p", "muted", `These are connected to node ${list.node_id}. Each node's console shows its own.`);
    if (rows.length === 0)
      return [
        noMatch(page) || emptyState("No client is connected", "The overview has the addresses for bootstrap.servers."),
        scope,
      ];
    const clients = table(page, "clients", rows, [
      {
        label: "Client",
        cell: (row) => [
          row.id === NONE ? row.id : h("a", { href: href(["timeline"], { client: row.id }) }, row.id),
          h("div", "muted", row.principal),
        ],
        sort: (row) => row.id,
        look: "name",
      },
      { label: "Software", cell: (row) => [row.software, h("div", "muted", row.version)], sort: (row) => row.software },
      { label: "Host", cell: (row) => [row.host, h("div", "muted", row.listener)], sort: (row) => row.host },
      { label: "Since", cell: (row) => time(row.since), sort: (row) => row.since },
      { label: "Connections", cell: (row) => integer(row.count), sort: (row) => row.count, look: "number" },
      { label: "Sent", cell: (row) => size(row.written), sort: (row) => row.written, look: "number" },
      { label: "Received", cell: (row) => size(row.read), sort: (row) => row.read, look: "number" },
    ]);
    return [clients, scope];
  };
  return [
    heading("Clients"),
    h("div", "toolbar", filterBox(page, "Filter clients"), !endpoint.isProxy && checkBox(page, "nodes", "Other nodes")),
    page.part(load, show),
  ];
}
