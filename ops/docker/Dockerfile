# The Holdfast server image, including cachectl. Build it from the repository root:
#   docker build -f ops/docker/Dockerfile -t holdfast .

FROM node:22-bookworm-slim AS build
WORKDIR /opt/holdfast
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
RUN node scripts/prepare.mjs \
  && npm prune --omit=dev --ignore-scripts --no-audit --no-fund

# The runtime image needs only the node binary, not npm.
FROM debian:bookworm-slim
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /opt/holdfast/package.json /opt/holdfast/package.json
COPY --from=build /opt/holdfast/node_modules /opt/holdfast/node_modules
COPY --from=build /opt/holdfast/dist /opt/holdfast/dist
COPY ops/docker/*js /opt/holdfast/
RUN useradd --uid 10001 --no-create-home --shell /usr/sbin/nologin holdfast \
  && install --directory --owner=holdfast --group=holdfast /var/lib/holdfast \
  && ln -s /opt/holdfast/dist/src/server/main.js /usr/local/bin/holdfast \
  && ln -s /opt/holdfast/dist/cli/cachectl.js /usr/local/bin/cachectl

# A numeric user ID lets Kubernetes verify runAsNonRoot.
USER 10001:10001
VOLUME /var/lib/holdfast
EXPOSE 7401 7501
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["node", "/opt/holdfast/ready.mjs"]
ENTRYPOINT ["holdfast"]
CMD ["--help"]
