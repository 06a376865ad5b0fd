// The labels of the routes' options, so that a message names what the page shows.

export const LABELS = {
  allow_expired: "Allow expired records",
  allow_incomplete: "Allow incomplete results",
  allow_plain_text: "Allow plain text of encrypted records",
  keep_schema_ids: "Keep the schema ids",
  key_hash: "Hash of keys",
};

/** @type {[RegExp, string][]} */
const PHRASES = [
  [/--key-hash or with keep_partitions=false and key_hash/g, '"Partitions"'],
  [/Writing to it needs allow_protected/g, "Unlock it on its own page, and write there"],
  [/ To leave out such records, use --skip-refused or skip_refused\./g, ""],
  [/^'where'/g, "The filter"],
  [/^'fields'/g, "The list of columns"],
  [/ with 'partition'/g, " in the list of partitions"],
  ...Object.entries(LABELS).map(
    ([name, label]) =>
      /** @type {[RegExp, string]} */ ([new RegExp(`(--[a-z-]+ or )?\\b${name}\\b(=true)?`, "g"), `"${label}"`]),
  ),
];

/** @param {string} message Of a route. */
export function inPageWords(message) {
  return PHRASES.reduce((text, [phrase, words]) => text.replace(phrase, words), message);
}
