# SPDX-License-Identifier: Apache-2.0
FROM debian:12-slim AS build
RUN apt-get update && apt-get install -y --no-install-recommends make ca-certificates
# Debian 12 has neither GCC 16 nor CMake 4.4. With micromamba, make installs them.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY . /src
RUN make -C /src package

FROM debian:12-slim
COPY --from=build /src/build/tessera_*.deb /tmp/
# The package keeps a user that exists already.
RUN useradd --uid 65532 --user-group --home-dir /var/lib/tessera --shell /usr/sbin/nologin tessera \
  && apt-get update \
  && apt-get install -y --no-install-recommends ca-certificates /tmp/tessera_*.deb \
  && rm -rf /tmp/tessera_*.deb /var/lib/apt/lists/* \
  && install -d -m 0700 -o tessera -g tessera /var/lib/tessera
USER 65532
VOLUME /var/lib/tessera
HEALTHCHECK CMD ["tessera", "get", "--raw", "/readyz"]
ENTRYPOINT ["tessera"]
CMD ["serve"]
