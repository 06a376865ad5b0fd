# The broker's image: the program, the libraries it needs, bash, busybox, a few tools, and the scripts that stacks made
# for other images of Kafka call.
#
#   docker build -t barnabas .     compiles in the image's build stage
#   ./dev image                    compiles here, with the caches of this machine, and packs the outcome
ARG BASE=debian:bookworm
FROM $BASE AS build
RUN apt-get update -qq \
 && apt-get install -qqy --no-install-recommends busybox-static ca-certificates binutils \
      curl iproute2 openssl procps >/dev/null
WORKDIR /src
COPY . .
# build/image/barnabas is there when ./dev image has compiled it outside.
RUN if [ ! -x build/image/barnabas ]; then \
      ./dev build release barnabas && mkdir -p build/image && cp build/release/barnabas build/image/ \
      && packaging/notices.sh >build/image/copyright; fi \
 && docker/libraries.sh build/image/barnabas >/tmp/packages \
 && if [ -s /tmp/packages ]; then apt-get update -qq \
      && apt-get install -qqy --no-install-recommends $(cat /tmp/packages) >/dev/null; fi \
 && docker/rootfs.sh build/image/barnabas /rootfs \
 && install -D -m 644 build/image/copyright /rootfs/usr/share/doc/barnabas/copyright

FROM scratch
COPY --from=build /rootfs /
# The server's process becomes the owner of its data; see apps/container/user.h.
ENV PATH=/usr/bin:/bin:/usr/sbin KAFKA_HOME=/opt/kafka
WORKDIR /opt/kafka
VOLUME /var/lib/barnabas
EXPOSE 9092
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s --retries=3 CMD ["barnabas-health"]
ENTRYPOINT ["/usr/bin/barnabas", "container"]
