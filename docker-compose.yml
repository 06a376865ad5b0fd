# A broker, a topic, a producer and a consumer. `docker compose up --build` builds the image and starts them, and
# `docker compose logs -f consumer` shows the messages arrive. On Debian 12, the command is `docker-compose`. Programs
# on the host reach the broker as localhost:9092, or at the port in BARNABAS_PORT. The console is at
# http://localhost:9080. The image is built here, so Compose must not try to pull it.
version: "3.8"

services:
  broker:
    build: .
    image: barnabas
    pull_policy: never
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:29092,HOST://localhost:${BARNABAS_PORT:-9092}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_CREATE_TOPICS: greetings:3:1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
    ports:
      - "${BARNABAS_PORT:-9092}:${BARNABAS_PORT:-9092}"
      - "127.0.0.1:${BARNABAS_HTTP_PORT:-9080}:9080"
    volumes:
      - data:/var/lib/barnabas

  producer:
    image: barnabas
    pull_policy: never
    init: true
    command:
      - bash
      - -c
      - >
        while echo "hello at $$(date +%T)"; do sleep 1; done |
        kafka-console-producer --bootstrap-server broker:29092 --topic greetings --sync
    depends_on: [broker]

  consumer:
    image: barnabas
    pull_policy: never
    command: kafka-console-consumer --bootstrap-server broker:29092 --topic greetings --group readers --from-beginning
    depends_on: [broker]

volumes:
  data:
