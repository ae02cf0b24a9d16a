// The container health check: queries this node's /readyz, with or without TLS, and exits with 0 or
// 1. `ready.mjs copies 20` waits up to 20 seconds until every shard is fully replicated.
import { get } from "node:http";
import { get as getSecurely } from "node:https";
import { setTimeout as delay } from "node:timers/promises";

const [detail, seconds = "0"] = process.argv.slice(2);
const path = detail === undefined ? "/readyz" : `/readyz/${detail}`;
/** Set HEALTHCHECK_HOST if the node listens on one address only. */
const host = process.env.HEALTHCHECK_HOST || "127.0.0.1";
/** The connection stays in this container, so the certificate's names do not matter. */
const target = { host, port: 7501, path, timeout: 2000, rejectUnauthorized: false };

/** The response's status and body; the status is 0 if there is no response. */
function ask(how) {
  return new Promise((resolve) => {
    const request = how(target, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (part) => {
        text += part;
      });
      response.on("end", () => resolve({ status: response.statusCode, text }));
    });
    request.on("timeout", () => request.destroy(new Error("no response within 2 seconds")));
    request.on("error", ({ message }) => resolve({ status: 0, text: `${message}\n` }));
  });
}

const deadline = performance.now() + Number(seconds) * 1000;
for (;;) {
  const plain = await ask(get);
  const { status, text } = plain.status === 0 ? await ask(getSecurely) : plain;
  if (status === 200) process.exit(0);
  if (performance.now() >= deadline) {
    process.stderr.write(text);
    process.exit(1);
  }
  await delay(500);
}
