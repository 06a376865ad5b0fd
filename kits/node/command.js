// Chooses between the program and the image.
const { randomInt } = require("node:crypto");
const { once } = require("node:events");
const { existsSync, statSync } = require("node:fs");
const { createServer } = require("node:net");
const path = require("node:path");

// Kafka's default of 50 partitions for each internal topic would slow down every start.
const DEFAULTS = {
  "offsets.topic.num.partitions": 3,
  "transaction.state.log.num.partitions": 3,
  "share.coordinator.state.topic.num.partitions": 3,
};

/** Returns the program that BARNABAS_PROGRAM names, the one in this package, or the one on the PATH. */
function findProgram() {
  if (process.env.BARNABAS_PROGRAM) return process.env.BARNABAS_PROGRAM;
  if (process.platform !== "linux") return undefined;
  const folders = [path.join(__dirname, `linux-${process.arch}/bin`), ...(process.env.PATH ?? "").split(":")];
  return folders
    .map((folder) => path.resolve(folder, "barnabas"))
    .find((file) => existsSync(file) && statSync(file).isFile());
}

/**
 * Returns the first of consecutive ports, below those that systems give to outgoing connections.
 * @param {number} count
 */
async function freePorts(count) {
  for (let attempt = 0; attempt < 100; attempt++) {
    const first = randomInt(20_000, 32_000);
    try {
      for (let port = first; port < first + count; port++) {
        const probe = createServer().listen(port, "127.0.0.1");
        await once(probe, "listening");
        await once(probe.close(), "close");
      }
      return first;
    } catch {
      // A port is in use, so the next attempt takes others.
    }
  }
  throw new Error("127.0.0.1 has too few consecutive free ports");
}

/**
 * Each port has the same number outside, so the addresses that the brokers report are valid there.
 * @param {string} image
 * @param {number} nodes
 * @param {string | undefined} seed
 */
async function container(image, nodes, seed) {
  const count = 2 * nodes + 2; // The brokers, the controller, the HTTP endpoints and the registry need ports.
  const first = await freePorts(count);
  const span = `${first}-${first + count - 1}`;
  const words = ["run", "--rm", "--interactive", "--pull=never", "--no-healthcheck", "--entrypoint=barnabas"];
  words.push(`--publish=127.0.0.1:${span}:${span}`);
  if (seed) {
    // The seed may name files beside it.
    const isFolder = statSync(seed, { throwIfNoEntry: false })?.isDirectory();
    const { dir, base } = isFolder ? { dir: path.resolve(seed), base: "" } : path.parse(path.resolve(seed));
    words.push(`--mount=type=bind,source=${dir},target=/seed,readonly`, `--env=BARNABAS_SEED=/seed/${base}`);
  }
  words.push(image, "cluster", `--port=${first}`, `--http-port=${first + nodes + 1}`, "--all-addresses");
  const hint =
    `The image ${image} needs the command docker, which is not on the PATH. ` +
    "On Linux, BARNABAS_PROGRAM can name the program instead.";
  return { program: "docker", words, address: `0.0.0.0:${first + count - 1}`, hint };
}

/**
 * Returns the command for `barnabas cluster`. Its `hint` explains a program that is missing.
 * @param {{nodes?: number, settings?: object, seed?: string, registry?: boolean, image?: string}} options
 */
async function commandFor({ nodes = 1, settings, seed, registry, image = process.env.BARNABAS_IMAGE, ...rest }) {
  for (const name of Object.keys(rest)) throw new TypeError(`There is no option ${name}.`);
  const program = image ? undefined : findProgram();
  const command = program
    ? { program, words: ["cluster", "--port=0", "--http-port=0"], address: "127.0.0.1:0", hint: undefined }
    : await container(image || "barnabas", nodes, seed);
  const all = {
    ...DEFAULTS,
    ...settings,
    "barnabas.test.controls": true,
    "barnabas.addresses.file": "stderr",
    ...(registry && { "barnabas.registry.listeners": `http://${command.address}` }),
  };
  const overrides = Object.entries(all).map(([name, value]) => `--override=${name}=${value}`);
  command.words.push(`--nodes=${nodes}`, "--temporary", ...overrides);
  return command;
}

module.exports = { commandFor };
