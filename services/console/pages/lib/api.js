// Requests to the HTTP routes. Their paths are relative, so that a reverse proxy may add a prefix.
import { parse, stringify } from "./json.js";
import { authorization, signIn } from "./login.js";
import { inPageWords } from "./options.js";

export class ApiError extends Error {
  /**
   * @param {number} status 0 without a response.
   * @param {string} message
   * @param {Partial<WriteFailure> & {error_code?: number}} fields Of the response.
   */
  constructor(status, message, fields = {}) {
    super(message);
    this.status = status;
    this.fields = fields;
    /** The state is no longer the one that was shown. */
    this.isOutdated = fields.error_code === 40901;
    /** The route has a warning, and goes on without the parameter `cautious`. */
    this.isRisky = fields.error_code === 40902;
  }
}

/** What `discover` has found out. `cluster` is an id or, if `hasNames`, a name. */
export const endpoint = {
  isProxy: false,
  isUserOfProxy: false, // sees neither the proxy's own state nor the users of the brokers
  isReadOnly: false,
  changes: /** @type {Change[] | null} */ (null), // null for all
  hasNames: false,
  cluster: "",
  clusters: /** @type {string[]} */ ([]),
};

/** @param {string[]} segments */
function pathOf(segments) {
  if (segments.some((one) => /^\.{0,2}$/.test(one)))
    throw new ApiError(400, 'A URL cannot have the names "", "." and "..". Use the command-line tools for them.');
  return segments.map((one) => `/${encodeURIComponent(one).replaceAll("%3A", ":")}`).join("");
}

/**
 * A route of the cluster in the Confluent REST API.
 * @param {string[]} segments
 */
export function v3(...segments) {
  return `v3/clusters${pathOf([endpoint.cluster, ...segments])}`;
}

/**
 * One of Barnabas's own routes of the cluster.
 * @param {string[]} segments
 */
export function own(...segments) {
  return `barnabas/v1/clusters${pathOf([endpoint.cluster, ...segments])}`;
}

/**
 * Leaves out parameters that are null, undefined or empty.
 * @param {Query} query
 */
export function queryText(query) {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query))
    for (const one of [value ?? ""].flat()) if (one !== "") parameters.append(name, String(one));
  const text = String(parameters);
  return text && `?${text}`;
}

/**
 * The query of a link to the next page. The rest of the link may be wrong behind a reverse proxy.
 * @param {string} link
 */
export function queryOf(link) {
  return Object.fromEntries(new URL(link).searchParams);
}

/** @typedef {{query?: Query, body?: unknown, signal?: AbortSignal, headers?: Record<string, string>}} Options */

/**
 * For a request whose answer has not arrived. Every change that the console sends can be repeated safely.
 * @param {string} method
 * @param {Options} options
 * @returns {never}
 */
function lose(method, { signal, query, body }) {
  signal?.throwIfAborted();
  const changes = method !== "GET" && !query?.dry_run && !Object(body).dry_run;
  const doubt = " The change may have been made. Trying again does not make it twice.";
  throw new ApiError(0, `The endpoint does not respond.${changes ? doubt : ""}`);
}

/**
 * Returns a response with a status of success. Asks for a login if the endpoint needs one.
 * @param {string} method
 * @param {string} path
 * @param {Options} options
 * @returns {Promise<Response>}
 */
export async function send(method, path, options = {}) {
  const { query = {}, body, signal } = options;
  const login = authorization();
  const headers = new Headers({ ...options.headers, "X-Requested-With": "console" });
  if (login) headers.set("Authorization", login);
  if (body !== undefined) headers.set("Content-Type", "application/json");
  const content = body === undefined ? null : body instanceof Blob ? body : stringify(body);
  const response = await fetch(`../${path}${queryText(query)}`, { method, headers, signal, body: content }).catch(() =>
    lose(method, options),
  );
  if (response.ok) return response;
  const error = await response.json().catch(() => ({}));
  const message = inPageWords(String(error.message ?? `The response has status ${response.status}.`));
  if (error.error_code === 40403) throw new ApiError(404, "The topic or the partition does not exist.");
  const hasUsers = response.headers.get("WWW-Authenticate")?.includes("Basic") ?? false;
  if (response.status === 401 && (await signIn({ hasUsers, message, refused: login, insists: method !== "GET" })))
    return send(method, path, options);
  throw new ApiError(response.status, response.status === 401 ? "You are not signed in." : message, error);
}

/**
 * @template T
 * @param {string} method
 * @param {string} path
 * @param {Options} [options]
 * @returns {Promise<T>}
 */
export async function call(method, path, options = {}) {
  const text = await (await send(method, path, options)).text().catch(() => lose(method, options));
  return /** @type {T} */ (parse(text || "null"));
}

/**
 * @template T
 * @param {string} path
 * @param {Query} [query]
 * @param {AbortSignal} [signal]
 * @returns {Promise<T>}
 */
export function get(path, query, signal) {
  return call("GET", path, { query, signal });
}

/**
 * Null if the user may not see it, or the cluster does not know it.
 * @template T
 * @param {Promise<T>} request
 */
export async function optional(request) {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ApiError && [403, 404, 501].includes(error.status)) return null;
    throw error;
  }
}

/** The image in place of another console knows its clusters without asking them. */
async function discoverConsole() {
  /** @type {{name: string, changes: Change[]}[]} */
  const list = await get("api/clusters");
  const wanted = new URLSearchParams(location.search).get("cluster");
  const chosen = list.find((one) => one.name === wanted) ?? (wanted === null ? list[0] : undefined);
  if (list.length === 0) throw new ApiError(501, "The variables and files of this container name no cluster.");
  if (!chosen) throw new ApiError(404, "The console has no cluster of that name.");
  endpoint.hasNames = true;
  endpoint.clusters = list.map((one) => one.name);
  endpoint.cluster = chosen.name;
  endpoint.changes = chosen.changes;
  endpoint.isReadOnly = chosen.changes.length === 0;
}

/** Fills `endpoint`. Of several clusters, it chooses that of the page's query, or the first one. */
export async function discover() {
  /** @type {{kind: string}} */
  const root = await get("");
  if (root.kind === "BarnabasConsole") return discoverConsole();
  endpoint.hasNames = endpoint.isProxy = root.kind === "BarnabasProxy";
  /** @type {List<{name?: string, metadata?: {self: string}}>} */
  const list = await get(endpoint.isProxy ? "barnabas/v1/proxy/clusters" : "v3/clusters").catch((error) => {
    if (!endpoint.isProxy || error.status !== 403) throw error;
    endpoint.isUserOfProxy = true;
    return get("v3/clusters");
  });
  endpoint.clusters = list.data.map((one) => one.name ?? decodeURIComponent(one.metadata?.self.split("/").pop() ?? ""));
  endpoint.cluster = new URLSearchParams(location.search).get("cluster") ?? endpoint.clusters[0] ?? "";
  endpoint.isReadOnly = !(await send("OPTIONS", v3("topics"))).headers.get("Allow")?.includes("POST");
}
