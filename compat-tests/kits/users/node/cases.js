// The tests for all three runners; see ../../tests/runners_test.py.
const assert = require("node:assert");
const { spawnSync } = require("node:child_process");
const { Kafka, withKafka } = require("barnabas");

function askFor(kafka, topic) {
  return spawnSync(process.env.CLIENT, ["topic", "consume", topic, "-b", kafka.bootstrapServers]).status;
}

/** `test` and `concurrent` take a name, a function and its milliseconds. */
module.exports = ({ test, concurrent, before, after }) => {
  let shared;
  before(async () => {
    shared = await Kafka.start({ seed: "seed.json" });
  });
  after(() => shared.close());

  const own = async (kafka) => {
    await kafka.createTopic("orders");
    assert.equal((await kafka.produce("orders", "v")).offset, 0);
    assert.notEqual(askFor(kafka, "passing"), 0);
  };
  const hang = (kafka) => {
    askFor(kafka, "hanging");
    return kafka.waitRecords("hanging", { timeout: 40_000 });
  };
  for (const number of [1, 2]) concurrent(`own ${number}`, withKafka(own), 60_000);
  for (const offset of [1, 2]) {
    const append = async (kafka) => assert.equal((await kafka.produce("seeded", "v")).offset, offset);
    test(
      `shared ${offset}`,
      withKafka(append, () => shared),
      60_000,
    );
  }
  test("wrong seed", withKafka(own, { seed: "wrong.json" }), 60_000);
  test(
    "fails",
    withKafka((kafka) => assert.equal(askFor(kafka, "ordres"), 0)),
    60_000,
  );
  test(
    "runs out of time",
    withKafka(hang, () => shared),
    1000,
  );
};
