// An example of a schema's data, in the plain form. It is a start for editing, and need not meet every rule.
import { get, own } from "../lib/api.js";
import { parse, pretty, stringify } from "../lib/json.js";

const [REFERENCES_MAX, MESSAGES_MAX] = [20, 200];
// A small schema can describe a huge value, so an example ends after so many parts.
const PARTS_MAX = 2000;
const UUID = "00000000-0000-4000-8000-000000000000";

/** @type {(value: unknown) => Record<string, unknown>} */
const objectOf = (value) => (typeof value === "object" && value !== null ? { ...value } : {});
/** @type {(value: unknown) => unknown[]} */
const listOf = (value) => (Array.isArray(value) ? value : []);

/** By Avro's logical types, and by the formats of JSON Schema. */
function plainValues() {
  const now = `${new Date().toISOString().slice(0, 19)}Z`;
  const [day, clock] = [now.slice(0, 10), now.slice(11, 19)];
  return new Map(
    Object.entries({
      decimal: 0,
      "big-decimal": 0,
      uuid: UUID,
      date: day,
      time: clock,
      timestamp: now,
      "local-timestamp": now.slice(0, -1),
      "date-time": now,
      duration: "P1M2DT3.500S",
      email: "name@example.com",
      uri: "https://example.com/",
    }),
  );
}

/** @param {unknown[]} documents The schema, and then its references. */
function avroExample(documents) {
  const plain = plainValues();
  /** @type {Map<string, Record<string, unknown>>} */
  const named = new Map();
  /** @type {(type: unknown, namespace: string) => unknown} Gives every named type its full name. */
  const resolved = (type, namespace) => {
    /** @param {unknown} name */
    const full = (name, space = namespace) =>
      String(name).includes(".") || !space ? String(name) : `${space}.${name}`;
    if (Array.isArray(type)) return type.map((one) => resolved(one, namespace));
    if (typeof type === "string") return named.get(full(type)) ?? named.get(type) ?? { type };
    const own = objectOf(type);
    if (typeof own.type !== "string" || named.has(full(own.type))) return resolved(own.type ?? "null", namespace);
    if (/^(record|error|enum|fixed)$/.test(own.type)) {
      own.name = full(own.name, String(own.namespace ?? namespace));
      named.set(String(own.name), own);
    }
    const inner = own.fields ? String(own.name).replace(/\.?[^.]*$/, "") : namespace;
    own.fields = listOf(own.fields).map((one) => [objectOf(one).name, resolved(objectOf(one).type, inner)]);
    own.items = resolved(own.items ?? own.values ?? "null", inner);
    return own;
  };
  let parts = 0;
  /** @type {(type: unknown, outer: unknown[]) => unknown} Undefined for a record within itself. */
  const example = (type, outer) => {
    if (outer.includes(type) || ++parts > PARTS_MAX) return undefined;
    if (Array.isArray(type)) {
      const others = type.filter((one) => one.type !== "null");
      const value = example(others[0] ?? {}, outer);
      if (others.length < type.length && (others.length !== 1 || value === undefined)) return null;
      return others.length < type.length ? value : { [others[0]?.name ?? others[0]?.type]: value };
    }
    const own = objectOf(type);
    const logical = plain.get(String(own.logicalType).replace(/-(millis|micros|nanos)$/, ""));
    if (logical !== undefined || own["connect.name"] === "io.debezium.data.VariableScaleDecimal") return logical ?? 0;
    if (own.type === "record" || own.type === "error")
      return Object.fromEntries(
        listOf(own.fields)
          .map(listOf)
          .map(([name, one]) => [name, example(one, [...outer, type])]),
      );
    if (own.type === "array") return [example(own.items, outer)].filter((one) => one !== undefined);
    if (own.type === "map") return { key: example(own.items, outer) };
    if (own.type === "enum") return listOf(own.symbols)[0];
    if (own.type === "fixed") return "0".repeat(Math.min(Number(own.size), 1000));
    if (/^(int|long|float|double)$/.test(String(own.type))) return 0;
    return own.type === "boolean" ? false : own.type === "string" || own.type === "bytes" ? "" : null;
  };
  return example(
    [...documents]
      .reverse()
      .map((one) => resolved(one, ""))
      .at(-1),
    [],
  );
}

/** @param {Map<string, unknown>} documents By the names of the references; the schema has the empty name. */
function jsonExample(documents) {
  const plain = plainValues();
  let parts = 0;
  /** @type {(schema: unknown, root: unknown, outer: unknown[]) => unknown} */
  const example = (schema, root, outer) => {
    if (outer.includes(schema) || ++parts > PARTS_MAX) return undefined;
    const own = objectOf(schema);
    /** @type {(inner: unknown, its?: unknown) => unknown} */
    const of = (inner, its = root) => example(inner, its, [...outer, schema]);
    if (typeof own.$ref === "string") {
      const [name, pointer = ""] = own.$ref.split("#");
      const document = name ? documents.get(name) : root;
      return of(
        pointer
          .split("/")
          .slice(1)
          .reduce((part, step) => objectOf(part)[step], document),
        document,
      );
    }
    const given = own.const ?? listOf(own.examples)[0] ?? listOf(own.enum)[0] ?? own.default ?? undefined;
    if (given !== undefined) return given;
    const choice = listOf(own.oneOf ?? own.anyOf).find((one) => objectOf(one).type !== "null");
    const type = [own.type].flat().find((one) => one !== "null");
    if (type === "object" || own.properties || own.allOf) {
      const members = Object.entries(objectOf(own.properties)).map(([name, one]) => [name, of(one)]);
      return Object.assign(Object.fromEntries(members), ...listOf(own.allOf).map((one) => objectOf(of(one))));
    }
    if (choice) return of(choice);
    if (type === "array") return [own.items && of(own.items)].filter((one) => one !== undefined);
    if (type === "string")
      return plain.get(String(own.format)) ?? "x".repeat(Math.min(Number(own.minLength ?? 0), 1000));
    if (type === "integer" || type === "number")
      return typeof own.exclusiveMinimum === "number" ? own.exclusiveMinimum + 1 : (own.minimum ?? 0);
    return type === "boolean" ? false : null;
  };
  return example(documents.get(""), documents.get(""), []);
}

/** @typedef {{value?: string, isOuter?: boolean, fields: {name: string, type: string, isList: boolean, oneof?: object}[]}} ProtoType */

/**
 * The messages and enums of .proto files by their simple names, in their order.
 * @param {string} text
 */
function protoTypes(text) {
  /** @type {Map<string, ProtoType>} */
  const types = new Map();
  /** @type {{kind: string, type?: ProtoType}[]} */
  const open = [];
  const bare = text.replace(/"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|\/\/.*|\/\*[\s\S]*?\*\//g, "").replace(/\[[^\]]*\]/g, "");
  for (const [, statement = "", end] of bare.matchAll(/([^;{}]*)([;{}]|$)/g)) {
    const [kind = "", name = ""] = statement.trim().split(/[\s=]+/);
    const within = open.at(-1);
    const field = /^\s*(repeated\s+|optional\s+|required\s+)?(map\s*<.*>|[\w.]+)\s*\b([\w-]+)\s*=/s.exec(statement);
    if (end === "}") open.pop();
    else if (end === "{") {
      const type =
        kind === "oneof" ? within?.type : /^(message|enum)$/.test(kind) ? { fields: [], isOuter: !within } : undefined;
      if (type && kind !== "oneof" && !types.has(name)) types.set(name, type);
      open.push({ kind, type });
    } else if (!within?.type || kind === "option" || kind === "reserved") continue;
    else if (within.kind === "enum") within.type.value ??= kind;
    else if (field) {
      const oneof = within.kind === "oneof" ? within : undefined;
      if (!oneof || !within.type.fields.some((one) => one.oneof === oneof))
        within.type.fields.push({ name: field[3] ?? "", type: field[2] ?? "", isList: kind === "repeated", oneof });
    }
  }
  return types;
}

/**
 * For each outer message of the schema.
 * @param {string[]} texts The schema, and then its references.
 * @returns {[string, unknown][]}
 */
function protobufExamples(texts) {
  const types = protoTypes(texts.join("\n"));
  let parts = 0;
  /** @type {(type: ProtoType | undefined, outer: ProtoType[]) => unknown} Undefined leaves the field out. */
  const message = (type, outer) => {
    if (!type || type.value || outer.includes(type) || ++parts > PARTS_MAX) return type?.value;
    const members = type.fields.map(({ name, type: its, isList }) => {
      const value = single(its, [...outer, type]);
      return [name, isList && value !== undefined ? [value] : value];
    });
    return Object.fromEntries(members);
  };
  /** @type {(name: string, outer: ProtoType[]) => unknown} */
  const single = (name, outer) => {
    if (/^(double|float|[su]?int\d\d|s?fixed\d\d)$/.test(name)) return 0;
    if (name.endsWith("google.protobuf.Timestamp")) return plainValues().get("timestamp");
    if (/^map\s*</.test(name)) return {};
    if (/^\.?(google|confluent)\./.test(name)) return undefined;
    if (name === "bool") return false;
    return name === "string" || name === "bytes" ? "" : message(types.get(name.replace(/.*\./, "")), outer);
  };
  const outer = [...protoTypes(texts[0] ?? "")].filter(([, type]) => type.isOuter && !type.value);
  return outer.slice(0, MESSAGES_MAX).map(([name]) => {
    parts = 0;
    return [name, message(types.get(name), []) ?? {}];
  });
}

/**
 * By the name of a Protobuf message. Other schemas have one example, without a name.
 * @param {string} subject
 * @param {number} version
 */
export async function examplesOf(subject, version) {
  const wanted = [{ name: "", subject, version }];
  /** @type {Map<string, SubjectVersion>} */
  const all = new Map();
  for (const one of wanted) {
    if (all.has(one.name) || all.size > REFERENCES_MAX) continue;
    /** @type {SubjectVersion} */
    const found = await get(own("subjects", one.subject, "versions", String(one.version)));
    all.set(one.name, found);
    wanted.push(...found.references);
  }
  const [type, texts] = [all.get("")?.type, [...all.values()].map((one) => one.schema)];
  if (type === "PROTOBUF") return new Map(protobufExamples(texts).map(([name, one]) => [name, pretty(stringify(one))]));
  const value =
    type === "JSON"
      ? jsonExample(new Map([...all].map(([name, one]) => [name, parse(one.schema)])))
      : avroExample(texts.map(parse));
  return new Map([["", pretty(stringify(value ?? null))]]);
}
