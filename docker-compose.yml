# A broker, a topic, a producer and a consumer. `docker-compose up --build`, and
# `docker-compose logs -f consumer` shows the messages arrive. Programs on the host reach the broker as
# localhost:9092, or another port with BARNABAS_PORT=19092 docker-compose up.
version: "3.8"

services:
  broker:
    build: .
    image: barnabas
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:29092,HOST://localhost:${BARNABAS_PORT:-9092}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
    ports:
      - "${BARNABAS_PORT:-9092}:${BARNABAS_PORT:-9092}"
    volumes:
      - data:/var/lib/barnabas
    healthcheck:
      test: ["CMD", "/bin/busybox", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:9080/readyz"]
      interval: 1s
      timeout: 3s
      retries: 30

  topic:
    build: compat-tests/compose
    image: barnabas-client
    command: topic greetings 3
    environment:
      BOOTSTRAP: broker:29092
    depends_on:
      broker:
        condition: service_healthy

  producer:
    image: barnabas-client
    command: produce greetings 0
    environment:
      BOOTSTRAP: broker:29092
    depends_on:
      topic:
        condition: service_completed_successfully

  consumer:
    image: barnabas-client
    command: consume greetings 0
    environment:
      BOOTSTRAP: broker:29092
    depends_on:
      topic:
        condition: service_completed_successfully

volumes:
  data:
