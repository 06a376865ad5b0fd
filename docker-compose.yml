# A broker, a topic, a producer and a consumer. `docker-compose up --build`, and
# `docker-compose logs -f consumer` shows the messages arrive. Programs on the host reach the broker as
# localhost:9092, or another port with BARNABAS_PORT=19092 docker-compose up. Its state is at http://localhost:9080.
version: "3.8"

services:
  broker:
    build: .
    image: barnabas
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
    command: kafka-console-consumer --bootstrap-server broker:29092 --topic greetings --group readers --from-beginning
    depends_on: [broker]

volumes:
  data:
