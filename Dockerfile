# Builds Kontiki from this source for the processor of this machine: `docker build -t kontiki .`
ARG BASE=debian:12-slim
ARG MICROMAMBA=mambaorg/micromamba:2

FROM ${MICROMAMBA} AS micromamba

FROM ${BASE} AS build
WORKDIR /source
# Debian lacks GCC 16 and CMake 4.4, so setup.sh takes conda-forge's.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY setup.sh ./
COPY tools/toolchain.sh tools/
RUN ./setup.sh container
COPY . .
# A build that mounts the ccache of its host finds entries only under the same LANG.
ARG LANG
RUN make release EDITED_ALONE=OFF \
    && packaging/image_files.sh build/release/kontiki /image

# packaging/image.sh runs this stage too.
FROM scratch
COPY --from=build /image/root /
COPY --from=build --chown=10001:10001 /image/state /var/lib
USER 10001:10001
ENV PATH=/bin KONTIKI_DATA=/var/lib/kontiki
VOLUME /var/lib/kontiki
EXPOSE 9092 9093 9094
ENTRYPOINT ["kontiki"]
CMD ["server", "--config", "/etc/kontiki/kontiki.yaml"]
HEALTHCHECK --interval=5s --timeout=5s --start-period=5m \
    CMD ["wget", "-q", "-Y", "off", "-O", "/dev/null", "http://127.0.0.1:9094/ready"]
LABEL org.opencontainers.image.title=Kontiki org.opencontainers.image.version=0.8.0
