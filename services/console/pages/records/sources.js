// The ways to get records: backwards from the end, forwards from a place, by a search, and live.
import { ApiError, endpoint, get, queryOf, send } from "../lib/api.js";
import { parse } from "../lib/json.js";
import { inPageWords } from "../lib/options.js";

export const PAGE = 50;

/**
 * @typedef {object} Reading
 * @property {string} topic
 * @property {Query} query The parameters of all requests: partition, formats, fields, aborted.
 * @property {AbortSignal} signal
 */
/** @typedef {{records: KafkaRecord[], isLast: boolean, progress?: [searched: Int, total: Int], trouble?: string | null}} Batch */

/**
 * @param {Pick<Reading, "topic" | "query">} reading
 * @param {string} route
 * @param {Query} query
 * @returns {[string, Query]}
 */
export function request({ topic, query: common }, route, query) {
  const cluster = endpoint.hasNames ? endpoint.cluster : null;
  return [`barnabas/v1/topics/${encodeURIComponent(topic)}/${route}`, { ...common, cluster, ...query }];
}

/**
 * Pages from the newest record to the oldest. Each ends where the previous one began, in each partition.
 * @param {Reading} reading
 * @returns {AsyncGenerator<Batch>}
 */
export async function* backwards(reading) {
  /** @type {string | null} */
  let ends = null;
  /** @type {KafkaRecord[]} */
  const batch = [];
  for (;;) {
    /** @type {RecordList} */
    let part = await get(...request(reading, "records", { tail: PAGE, end_offsets: ends }), reading.signal);
    const { partitions, data: records } = part;
    ends = partitions.map((one) => one.latest_offset).join(",");
    // Large records need several responses.
    while (part.metadata.next) {
      part = await get(
        ...request(reading, "records", { ...queryOf(part.metadata.next), end_offsets: ends }),
        reading.signal,
      );
      records.push(...part.data);
    }
    const starts = partitions.map(
      (one) => records.find((record) => record.partition_id === one.partition_id)?.offset ?? one.latest_offset,
    );
    ends = starts.join(",");
    const isAtStart = partitions.every((one, at) => String(starts[at]) === String(one.earliest_offset));
    const isLast = isAtStart || records.length === 0;
    // A log may begin with markers or with a gap, so only the next request shows whether a short page is the last.
    batch.push(...records.reverse());
    if (isLast || batch.length >= PAGE) yield { records: batch.splice(0), isLast };
  }
}

/**
 * @param {Reading} reading
 * @param {Query} start Without an offset, the first record.
 * @returns {AsyncGenerator<Batch>}
 */
export async function* forwards(reading, start) {
  for (let query = start; ;) {
    /** @type {RecordList} */
    const part = await get(...request(reading, "records", { ...query, limit: PAGE }), reading.signal);
    yield { records: part.data, isLast: part.metadata.next === null };
    if (part.metadata.next === null) return;
    query = queryOf(part.metadata.next);
  }
}

/**
 * @param {Reading} reading
 * @param {Query} search
 * @returns {AsyncGenerator<Batch>}
 */
export async function* matches(reading, search) {
  for (let query = search; ;) {
    /** @type {RecordSearch} */
    const part = await get(...request(reading, "records/search", { ...query, allow_incomplete: true }), reading.signal);
    yield {
      records: part.data,
      isLast: part.cursor === null,
      progress: [part.searched_offsets, part.total_offsets],
      trouble: part.decoding_error,
    };
    query = { ...search, cursor: part.cursor };
  }
}

/**
 * The sums so far, until all is counted.
 * @param {Reading} reading
 * @param {Query} selection
 */
export async function* counts(reading, selection) {
  const query = { ...selection, fields: null, allow_incomplete: true };
  for (let [cursor, count] = ["", 0n]; ;) {
    /** @type {RecordCount} */
    const part = await get(...request(reading, "records/count", { ...query, cursor }), reading.signal);
    count += BigInt(part.records_count);
    yield { count, share: Number(part.searched_offsets) / Number(part.total_offsets) };
    if (part.cursor === null) return;
    cursor = part.cursor;
  }
}

/**
 * The server-sent events of a response. EventSource cannot send a login.
 * @param {Response} response
 */
async function* eventsOf(response) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
    const events = (rest + chunk.value).split("\n\n");
    rest = events.pop() ?? "";
    for (const event of events) {
      const lines = event.split("\n");
      /** @param {string} name */
      const value = (name) => lines.find((line) => line.startsWith(`${name}: `))?.slice(name.length + 2);
      yield { id: value("id"), name: value("event"), data: value("data") };
    }
  }
}

/** @typedef {{data: KafkaRecord[], lag: Int, deleted_offsets: Int, decoding_error?: string | null, message: string}} LiveEvent */
/** @typedef {{records?: KafkaRecord[], skipped?: number, lag?: number, trouble?: string, undecoded?: string | null}} Arrival */

/**
 * New records, until the signal aborts. Reconnects without a gap, but skips to the last records when it is far behind.
 * @param {Reading} reading
 * @param {Query} filter
 * @returns {AsyncGenerator<Arrival>}
 */
export async function* arrivals(reading, filter) {
  const lagMax = 50_000;
  let lastId = "";
  while (!reading.signal.aborted) {
    const connection = new AbortController();
    try {
      const [path, query] = request(reading, "records/live", { ...filter, tail: PAGE, allow_incomplete: true });
      const signal = AbortSignal.any([reading.signal, connection.signal]);
      for await (const event of eventsOf(
        await send("GET", path, { query, signal, headers: lastId ? { "Last-Event-ID": lastId } : {} }),
      )) {
        lastId = event.id || lastId;
        if (!event.data) continue;
        const data = /** @type {LiveEvent} */ (parse(event.data));
        if (event.name === "failure") throw new ApiError(400, inPageWords(data.message));
        const isBehind = Number(data.lag) > lagMax;
        const skipped = Number(data.deleted_offsets) + (isBehind ? Number(data.lag) - PAGE : 0);
        if (event.name === "waiting") yield { trouble: data.message };
        else yield { records: data.data, skipped, lag: Number(data.lag), undecoded: data.decoding_error };
        if (!isBehind) continue;
        lastId = "";
        break;
      }
      if (lastId === "") continue;
    } catch (error) {
      if (reading.signal.aborted || (error instanceof ApiError && error.status >= 400 && error.status < 500))
        throw error;
      yield { trouble: error instanceof ApiError ? error.message : "The connection was lost." };
    } finally {
      connection.abort();
    }
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}
