// etcd as the control plane's baseline: three members on loopback with default settings, data next
// to Holdfast's, and gRPC puts to the leader. Its messages are encoded by hand.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Client, credentials } from "@grpc/grpc-js";
import { removeOnExit } from "../../support/command-line.js";
import { firstLineOf } from "../../support/machine.js";

/** The relevant fields of a member's status, as named by etcd's JSON gateway. */
type MemberStatus = {
  readonly header?: { readonly member_id?: string };
  readonly leader?: string;
};

type Addresses = Readonly<Record<"leader" | "follower", string>>;

const memberCount = 3;
/** Timeout for the first election, allowing for a loaded machine. */
const startMsMax = 120_000;
const putMsMax = 10_000;
/** Fields 1 and 2 of PutRequest, key and value, each length-delimited. */
const keyTag = 0x0a;
const valueTag = 0x12;
/** Field 7 of RangeRequest, whose key is also field 1. */
const serializableTag = 0x38;

/** "3.4.23", or undefined when etcd is not installed. */
export function etcdVersion(): string | undefined {
  return firstLineOf("etcd", ["--version"])?.replace(/^etcd Version: /, "");
}

/** A running etcd and a client of its leader. */
export class EtcdPeer implements AsyncDisposable {
  readonly addresses: Addresses;
  readonly #data: string;
  readonly #members: readonly ChildProcess[];
  readonly #client: Client;

  private constructor(data: string, members: readonly ChildProcess[], addresses: Addresses) {
    this.addresses = addresses;
    this.#data = data;
    this.#members = members;
    this.#client = new Client(addresses.leader, credentials.createInsecure());
  }

  /** Starts the members, each with two ports from `basePort` upwards. */
  static async start(basePort: number): Promise<EtcdPeer> {
    const data = mkdtempSync(join(tmpdir(), "holdfast-bench-etcd-"));
    removeOnExit(data);
    const members = Array.from({ length: memberCount }, (_, at) => startMember(data, basePort, at));
    process.once("exit", () => {
      for (const member of members) member.kill("SIGKILL");
    });
    const deadline = performance.now() + startMsMax;
    while (performance.now() < deadline) {
      const ports = members.map((_, at) => basePort + 2 * at);
      const leading = await Promise.all(ports.map(isLeader));
      const addresses = ports.map((port) => `127.0.0.1:${port}`);
      const [leader, follower] = [true, false].map((leads) => addresses[leading.indexOf(leads)]);
      if (leader && follower) return new EtcdPeer(data, members, { leader, follower });
      await delay(50);
    }
    throw new Error(`etcd elected no leader within ${startMsMax} ms`);
  }

  /** Resolves once the put is committed. */
  put(key: string, value: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        "/etcdserverpb.KV/Put",
        (request: Buffer) => request,
        (reply: Buffer) => reply,
        putRequest(key, value),
        { deadline: Date.now() + putMsMax },
        (error) => (error === null ? resolve() : reject(error)),
      );
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#client.close();
    await Promise.all(
      this.#members.map(async (member) => {
        if (member.exitCode !== null || member.signalCode !== null) return;
        member.kill("SIGKILL");
        await once(member, "exit");
      }),
    );
    rmSync(this.#data, { recursive: true, force: true });
  }
}

function startMember(data: string, basePort: number, at: number): ChildProcess {
  const peerUrl = (index: number) => `http://127.0.0.1:${basePort + 2 * index + 1}`;
  const clientUrl = `http://127.0.0.1:${basePort + 2 * at}`;
  const names = Array.from({ length: memberCount }, (_, index) => `m${index}=${peerUrl(index)}`);
  const flags = {
    name: `m${at}`,
    "data-dir": join(data, `m${at}`),
    "listen-client-urls": clientUrl,
    "advertise-client-urls": clientUrl,
    "listen-peer-urls": peerUrl(at),
    "initial-advertise-peer-urls": peerUrl(at),
    "initial-cluster": names.join(","),
    "initial-cluster-state": "new",
    logger: "zap",
    "log-level": "error",
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  return spawn("etcd", args, { stdio: ["ignore", "ignore", "ignore"] });
}

async function isLeader(port: number): Promise<boolean> {
  const url = `http://127.0.0.1:${port}/v3/maintenance/status`;
  try {
    const reply = await fetch(url, { method: "POST", body: "{}" });
    const { header, leader } = (await reply.json()) as MemberStatus;
    return leader !== undefined && leader !== "0" && leader === header?.member_id;
  } catch {
    return false;
  }
}

function putRequest(key: string, value: string): Buffer {
  return Buffer.concat([field(keyTag, key), field(valueTag, value)]);
}

/** Reads one key. A serializable read asks no other member, and may be stale. */
export function rangeRequest(key: string, isSerializable: boolean): Buffer {
  return Buffer.concat([field(keyTag, key), Buffer.of(serializableTag, Number(isSerializable))]);
}

/** The text has fewer than 128 bytes, so that its length is one byte. */
function field(tag: number, text: string): Buffer {
  const bytes = Buffer.from(text);
  if (bytes.length > 127) throw new Error("too long for a length of one byte");
  return Buffer.concat([Buffer.from([tag, bytes.length]), bytes]);
}
