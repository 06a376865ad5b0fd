# The broker's image: the program, the libraries it needs, bash, busybox, a few tools, and the scripts that stacks made
# for other images of Kafka call.
#
#   docker build -t barnabas .     compiles in the image's build stage
#                                  (--build-arg BARNABAS_JOBS=N overrides the number of compilers)
#   docker build -t barnabas:swap --target swap .     the same layers, in place of another image of Kafka
#   ./dev image                    compiles here, with the caches of this machine, and packs both images
ARG BASE=debian:bookworm

# Sets the commit apart from the sources, so that a new commit alone does not compile them again.
FROM $BASE AS context
COPY . /src
RUN mkdir -p /src/.git && mv /src/.git /git

FROM $BASE AS build
RUN apt-get update -qq \
 && apt-get install -qqy --no-install-recommends busybox-static ca-certificates binutils \
      curl iproute2 openssl procps >/dev/null
WORKDIR /src

# The compiler is installed before the sources are copied, so that an edit does not install it again.
ARG PREBUILT=
COPY dev ./
COPY dev.d/lib.sh dev.d/packages.txt dev.d/
COPY dev.d/verbs/deps dev.d/verbs/
RUN [ -n "$PREBUILT" ] || bash dev deps build

# With PREBUILT, ./dev image has put the program into build/image. The compiler's cache would never be read here.
COPY --from=context /src ./
ARG BARNABAS_JOBS=
ENV CCACHE_DISABLE=1
RUN [ -n "$PREBUILT" ] || bash dev build release barnabas

# The program is linked again, with its commit.
COPY --from=context /git .git
RUN if [ -z "$PREBUILT" ]; then \
      bash dev build release barnabas && mkdir -p build/image \
      && cp build/release/barnabas build/image/ && dev.d/packaging/notices.sh >build/image/copyright; fi \
 && docker/rootfs.sh build/image/barnabas /rootfs \
 && install -D -m 644 build/image/copyright /rootfs/usr/share/doc/barnabas/copyright

FROM scratch AS plain
COPY --from=build /rootfs /
# The server's process becomes the owner of its data; see apps/container/user.h.
ENV PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/opt/kafka/bin KAFKA_HOME=/opt/kafka
WORKDIR /opt/kafka
VOLUME /var/lib/barnabas
# Compose passes an unnamed volume on only to an image that declares its path. So the data of cp-zookeeper returns to
# it after a refused start.
VOLUME /var/lib/zookeeper/data /var/lib/zookeeper/log
EXPOSE 9092
# A broker may wait a minute for ZooKeeper, and then for other nodes. The first passed check ends the start period.
HEALTHCHECK --interval=5s --timeout=3s --start-period=120s --retries=3 CMD ["barnabas-health"]
ENTRYPOINT ["/usr/bin/barnabas", "container"]

# Takes over the unnamed data volumes of Confluent and Apache, wurstmeister, and Debezium. The plain image must not
# declare them: they would cover the data of its stacks that mount /var/lib/kafka or /kafka.
FROM plain AS swap
VOLUME /var/lib/kafka/data /kafka /kafka/data
# Those of the image "zookeeper", whose data returns to it after a refused start.
VOLUME /data /datalog

# The default target
FROM plain
