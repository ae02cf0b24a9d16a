// `npm run bench -- http`: a node's CPU time for a command over HTTP, compared with a bare Node.js
// HTTP server. The two are measured alternately.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { table } from "../../cli/output/table.js";
import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion, processCpuUs } from "../support/machine.js";
import { median, rounded } from "../support/samples.js";

const connections = 50;
/** A node that shares its cores with this load must not lose its lease. */
const leaseMs = 10_000;
/** The offset of the first node's HTTP port from the base port. */
const httpOffset = 100;
const emptyOffset = 190;
const value = "v".repeat(100);
const cases = {
  set: ["/", ["SET", "key", value]],
  get: ["/", ["GET", "key"]],
  limit: ["/", ["HOLDFAST.LIMIT", "limit", 1_000_000, "1s"]],
  "16 gets": ["/pipeline", Array.from({ length: 16 }, () => ["GET", "key"])],
} as const;
type Case = (typeof cases)[keyof typeof cases];

const emptyServer = `require("node:http").createServer((request, response) => {
  request.resume().on("end", () => response.end('{"result":"OK"}'));
}).listen(Number(process.argv[1]), "127.0.0.1", () => console.log("ready"))`;

async function bench({ basePort, quick }: BenchOptions): Promise<BenchResult> {
  const [rounds, requests] = quick ? [3, 3000] : [7, 50_000];
  log("starting one node, and an empty server");
  await using cluster = await ProcessCluster.start({ nodes: 1, shards: 8, basePort, leaseMs });
  const empty = spawn(process.execPath, ["-e", emptyServer, `${basePort + emptyOffset}`]);
  process.once("exit", () => empty.kill());
  await once(empty.stdout, "data");
  const cpuPerRequest = async (
    port: number,
    pid: number | undefined,
    one: Case,
  ): Promise<number> => {
    const before = processCpuUs(pid ?? 0);
    const perConnection = requests / connections;
    await Promise.all(
      Array.from({ length: connections }, () => sendRequests(port, one, perConnection)),
    );
    return (processCpuUs(pid ?? 0) - before) / requests;
  };
  const rows = [];
  for (const [name, one] of Object.entries(cases)) {
    log(name);
    const [node, peer]: [number[], number[]] = [[], []];
    for (let round = 0; round <= rounds; round++) {
      node.push(await cpuPerRequest(basePort + httpOffset, cluster.program("n1").pid, one));
      peer.push(await cpuPerRequest(basePort + emptyOffset, empty.pid, one));
    }
    // The first round is JIT warm-up.
    const [cpuUs, emptyCpuUs] = [rounded(median(node.slice(1))), rounded(median(peer.slice(1)))];
    log(`${cpuUs} µs, and ${emptyCpuUs} µs at the empty server`);
    rows.push({ name, cpuUs, emptyCpuUs, perCoreSecond: Math.round(1e6 / cpuUs) });
  }
  empty.kill();
  const right = ["CPU µs", "EMPTY SERVER", "A SECOND A CORE"].map((head) => {
    return { head, align: "right" } as const;
  });
  const lines = rows.map((row) => Object.values(row).map(String));
  const text = table([{ head: "REQUEST" }, ...right], lines);
  return { versions: { holdfast: holdfastVersion() }, text, record: { connections, rows } };
}

/** Sends a request repeatedly and sequentially on one connection. */
async function sendRequests(port: number, [path, command]: Case, times: number): Promise<void> {
  const body = JSON.stringify(command);
  const head = [`POST ${path} HTTP/1.1`, `host: 127.0.0.1:${port}`, "authorization: Bearer none"];
  head.push("upstash-encoding: base64", `content-length: ${body.length}`);
  const request = `${head.join("\r\n")}\r\n\r\n${body}`;
  const socket = connect(port, "127.0.0.1").setEncoding("latin1");
  socket.write(request);
  let [response, left] = ["", times];
  for await (const part of socket) {
    response += part;
    if (!/}]?$/.test(response)) continue;
    if (!response.includes('"result"')) throw new Error(`the answer is ${response}`);
    if (--left === 0) return;
    response = "";
    socket.write(request);
  }
  throw new Error("the connection has ended");
}

runBench("bench http", bench);
