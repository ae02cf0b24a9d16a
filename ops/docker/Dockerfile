# The Holdfast server image, including cachectl. Build it from the repository root:
#   docker build -f ops/docker/Dockerfile -t holdfast .

FROM node:26-bookworm-slim AS build
WORKDIR /opt/holdfast
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
RUN node scripts/prepare.mjs \
  && npm prune --omit=dev --ignore-scripts --no-audit --no-fund

# Plain Debian lacks libatomic, which the node binary needs.
FROM node:26-bookworm-slim
COPY --from=build /opt/holdfast/package.json /opt/holdfast/package.json
COPY --from=build /opt/holdfast/node_modules /opt/holdfast/node_modules
COPY --from=build /opt/holdfast/dist /opt/holdfast/dist
COPY ops/docker/*js ops/docker/entrypoint.sh ops/docker/standalone.json /opt/holdfast/
# The container may run under any user and group. `holdfast dev` writes to /.holdfast.
RUN useradd --uid 10001 --no-create-home --shell /usr/sbin/nologin holdfast \
  && install --directory --owner=holdfast --group=holdfast --mode=1777 /var/lib/holdfast /.holdfast \
  && ln -s /opt/holdfast/dist/src/server/main.js /usr/local/bin/holdfast \
  && ln -s /opt/holdfast/dist/cli/cachectl.js /usr/local/bin/cachectl

# A numeric user ID lets Kubernetes verify runAsNonRoot.
USER 10001:10001
VOLUME /var/lib/holdfast
EXPOSE 6379 7401 7501
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["node", "/opt/holdfast/ready.mjs"]
ENTRYPOINT ["/bin/sh", "/opt/holdfast/entrypoint.sh"]
CMD ["standalone"]
