// What only the Go and Python examples need a test for, since the SDK and `fetch` have their own.

import { strictEqual } from "node:assert";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { retried } from "./retried.js";
import { type Case, numbered, type Trial } from "./trial.js";

async function batchGet(trial: Trial): Promise<void> {
  // More than fit into one request.
  const list = numbered("key", 1100);
  const stored = ["key0", "key1099"];
  for (const name of stored) await trial.expect(name, "ok", { op: "set", value: name });
  const expected = list.map((name) => (stored.includes(name) ? name : "none"));
  await trial.expect("-", expected.join(), { op: "getMany", list });
  await trial.expect("-", "", { op: "getMany", list: [] });
  await trial.expect("-", "error UNKNOWN_NAMESPACE", { op: "getMany", list, namespace: "absent" });
}

/** The response to a set is lost. Its retry must not overwrite a later value. */
async function resentWrite(trial: Trial): Promise<void> {
  const port = Number(trial.stage.cluster.addresses[0]?.split(":")[1]);
  const links: [client: Socket, node: Socket][] = [];
  const proxy = createServer((client) => {
    const node = connect(port, "127.0.0.1");
    for (const socket of [client, node]) socket.on("error", () => undefined);
    client.pipe(node).pipe(client);
    links.push([client, node]);
  });
  const cut = (): void => {
    for (const socket of links.flat()) socket.destroy();
  };
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  try {
    const node = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    await trial.expect("key", "none", { op: "get", node });
    for (const [client, socket] of links) socket.unpipe(client);
    const resent = trial.call("key", { op: "set", value: "first", node });
    await retried(() => trial.expect("key", "first", { op: "get" }));
    await trial.expect("key", "ok", { op: "set", value: "second" });
    cut();
    strictEqual(await resent, "ok");
    await trial.expect("key", "second", { op: "get" });
  } finally {
    cut();
    proxy.close();
  }
}

/** `cachectl user token NAME > FILE` empties the file first. */
async function emptyTokenFile(trial: Trial): Promise<void> {
  const { stage } = trial;
  await trial.together(() => writeFileSync(stage.fileOf("app.token"), ""));
  try {
    await delay(1100);
    await trial.expect("key", "ok", { op: "set", value: "v" });
  } finally {
    await trial.together(() => stage.issueToken("app"));
  }
}

export const grpcCases: readonly Case[] = [
  { name: "Batch get", result: "Each key has its own result", run: batchGet },
  { name: "Resent write", result: "It applies once", run: resentWrite },
  { name: "Empty token file", result: "The old token stays in use", run: emptyTokenFile },
];
