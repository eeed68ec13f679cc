# Builds either image on any system with a container engine. In the clone's root:
#   docker build -f packaging/image/Dockerfile -t kvstore .
#   docker build -f packaging/image/Dockerfile -t kvstore:redis --target redis .
# root.sh fills the images, as it does for `make image`. Their settings are those
# of build.sh, which `make torture ONLY=dockerfile/` checks.
ARG BASE=debian:12
FROM $BASE AS build
WORKDIR /src
# The packages have their own layer, which a change of the sources keeps.
COPY tests/support/*.sh tests/support/
RUN tests/support/deps.sh image
COPY . .
RUN make -j"$(nproc)" MODE=optimized image-programs profile-coverage && \
    packaging/image/root.sh build/optimized/bin /images/kvstore && \
    packaging/image/root.sh -r build/optimized/bin /images/redis

FROM scratch AS redis
COPY --from=build /images/redis /
WORKDIR /data
ENV PATH=/usr/local/bin:/usr/bin:/bin KVSTORE_RUNTIME_DIR=/dev/shm/kvstore
VOLUME /data
EXPOSE 6379
STOPSIGNAL SIGTERM
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["redis-server"]

FROM scratch AS kvstore
COPY --from=build /images/kvstore /
USER 65532:65532
WORKDIR /
ENV PATH=/usr/bin
VOLUME /data
EXPOSE 8080 9090 2112
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/kvstore-server"]
