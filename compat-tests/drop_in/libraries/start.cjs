const { KafkaContainer } = require("@testcontainers/kafka");

new KafkaContainer("barnabas:8.0.0").start().then((kafka) => {
  console.log(`ready ${kafka.getHost()}:${kafka.getMappedPort(9093)}`);
  process.stdin.on("end", () => kafka.stop()).resume();
});
