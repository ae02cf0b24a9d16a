// Runs a data-driven Raft scenario: commands, each followed by its expected output. See
// test/core/raft/transcripts/raft-election.txt for an example.

import { fromUtf8 } from "../../../src/base/bytes.js";
import type { RaftConfig } from "../../../src/core/raft/config.js";
import type { LogEntry } from "../../../src/core/raft/log-entry.js";
import type { RaftMessage } from "../../../src/core/raft/message.js";
import { logIndex, nodeId } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";
import { member } from "./sim-node.js";
import { SingleNode } from "./single-node.js";

/**
 * Runs a scenario and returns its text with the actual output. A block is one or more commands, a
 * line `----`, and the output up to the next empty line; lines that begin with `#` are kept.
 */
export function runScenario(text: string): string {
  const scenario = new Scenario();
  const blocks = text.split(/\n{2,}/).map((block) => {
    if (block.trim() === "") return "";
    const lines = block.split("\n");
    const end = lines.indexOf("----");
    const commands = end < 0 ? lines : lines.slice(0, end);
    if (commands.every((line) => line.startsWith("#") || line === "")) return block.trimEnd();
    const output = commands.flatMap((line) => scenario.run(line));
    return [...commands.filter((line) => line !== ""), "----", ...output].join("\n");
  });
  return `${blocks.filter((block) => block !== "").join("\n\n")}\n`;
}

class Scenario {
  #cluster = new Cluster();
  #output: string[] = [];
  /** Heartbeats are printed only where they matter. */
  #showHeartbeats = false;
  #lostKinds = new Set<string>();
  /** Nodes that can send but not receive. */
  #sendOnly = new Set<string>();
  readonly #roles = new Map<string, string>();
  readonly #reported = new Map<string, { commit: number; reads: number; installs: number }>();

  run(line: string): string[] {
    if (line.startsWith("#") || line.trim() === "") return [];
    const [command = "", ...args] = line.trim().split(/\s+/);
    const action = this.#commands[command];
    if (action === undefined) throw new Error(`unknown command: ${line}`);
    this.#output = [];
    action(args);
    this.#reportChanges();
    return this.#output.length === 0 ? ["ok"] : this.#output;
  }

  readonly #commands: Readonly<Record<string, (args: string[]) => void>> = {
    group: (args) => this.#createGroup(args),
    log: ([name = "", ...terms]) => this.#setLog(name, terms.map(Number)),
    elect: ([name = ""]) => this.#cluster.elect(name),
    timeout: ([name = ""]) => this.#timeout(name),
    pass: ([ms = "0", ...names]) =>
      this.#cluster.advance(Number.parseInt(ms, 10), names.length > 0 ? names : undefined),
    lapse: ([ms = "0", ...names]) => this.#cluster.tickOnly(Number.parseInt(ms, 10), names),
    run: () => this.#cluster.run(),
    work: () => this.#cluster.settle(),
    deliver: ([count = "1"]) => this.#deliver(Number(count)),
    propose: ([name = "", ...args]) => this.#printResult(this.#cluster.propose(name, ...args)),
    read: ([name = "", token = "0"]) => this.#read(name, Number(token)),
    transfer: ([name = "", to = ""]) => {
      const started = this.#cluster.raft(name).transferLeadership(nodeId(to), this.#cluster.now);
      if (!started) this.#print("refused");
      this.#cluster.run();
    },
    learner: ([name = "", verb = "", id = "", store]) => this.#changeLearner(name, verb, id, store),
    cut: (names) => this.#cluster.isolate(...names),
    heal: (names) => this.#cluster.heal(...names),
    deaf: (names) => {
      this.#sendOnly = new Set(names);
    },
    lose: (kinds) => this.#dropKinds(kinds),
    crash: ([name = ""]) => this.#cluster.crash(name),
    restart: ([name = ""]) => this.#cluster.restart(name),
    replace: ([name = "", store = ""]) => this.#replace(name, store),
    compact: ([name = "", keep = "0"]) => this.#cluster.node(name).compact(Number(keep)),
    heartbeats: ([state]) => {
      this.#showHeartbeats = state === "on";
    },
    status: (names) => this.#printStatus(names),
    logs: () => this.#printLogs(),
    words: () => this.#printApplied(),
  };

  /** `group n1 n2 n3 learners n4 config snapshotChunkBytes=8`. */
  #createGroup(args: string[]): void {
    const [voters = [], learners = [], settings = []] = split(args, ["learners", "config"]);
    const config: Record<string, number> = {};
    for (const setting of settings) {
      const [name = "", value = ""] = setting.split("=");
      config[name] = Number(value);
    }
    this.#cluster = new Cluster({ voters, learners, config: config as Partial<RaftConfig> });
    this.#cluster.shouldDrop = ({ kind, to }) =>
      this.#lostKinds.has(kind) || this.#sendOnly.has(to);
    this.#cluster.onDelivery = (message, lost) => this.#printMessage(message, lost);
    this.#reportChanges();
    this.#output = [];
  }

  #setLog(name: string, terms: number[]): void {
    const voters = [...this.#cluster.nodes.keys()];
    const node = this.#cluster.node(name);
    node.crash();
    node.disk = new SingleNode({ voters, log: terms }).node.disk;
    this.#cluster.restart(name);
  }

  #timeout(name: string): void {
    const { term } = this.#cluster.status(name);
    for (let i = 0; i < 100; i++) {
      const { role, term: now } = this.#cluster.status(name);
      if (role === "preCandidate" || now > term) return;
      this.#cluster.advance(25, [name]);
    }
    this.#print(`${name} does not campaign`);
  }

  #deliver(count: number): void {
    for (let i = 0; i < count; i++) this.#cluster.deliverNext();
  }

  #read(name: string, token: number): void {
    if (!this.#cluster.raft(name).readIndex(token)) this.#print("refused");
  }

  #changeLearner(name: string, verb: string, id: string, store: string | undefined): void {
    const { now } = this.#cluster;
    const raft = this.#cluster.raft(name);
    if (verb === "remove") {
      this.#printResult(raft.proposeMembership({ kind: "removeLearner", id: nodeId(id) }, now));
      return;
    }
    const learner = member(id, store);
    const change =
      verb === "rebind"
        ? ({ kind: "rebindLearner", member: learner } as const)
        : ({ kind: "addLearners", members: [learner] } as const);
    this.#printResult(raft.proposeMembership(change, now));
    if (!this.#cluster.nodes.has(id)) this.#cluster.add(id, store);
  }

  #dropKinds(kinds: string[]): void {
    this.#lostKinds = new Set(kinds);
  }

  #replace(name: string, store: string): void {
    this.#cluster.crash(name);
    this.#cluster.add(name, store);
    this.#cluster.checker.restarted(nodeId(name));
  }

  #printResult(result: { ok: boolean; reason?: string }): void {
    if (!result.ok) this.#print(`refused ${result.reason}`);
  }

  #printStatus(names: string[]): void {
    for (const [name, node] of this.#cluster.nodes) {
      if (names.length > 0 && !names.includes(name)) continue;
      if (!node.isUp) {
        this.#print(`${name} down`);
        continue;
      }
      const s = node.raft.status();
      const ends = `last=${s.lastIndex} commit=${s.commitIndex} purged=${s.purgedIndex}`;
      this.#print(`${name} ${s.role} term=${s.term} leader=${s.leader ?? "-"} ${ends}`);
      for (const peer of s.peers) {
        const store = peer.storeMatches ? "" : " other store";
        const kind = peer.voter ? "voter" : "learner";
        this.#print(`  ${peer.id} ${kind} ${peer.flow} match=${peer.matchIndex}${store}`);
      }
    }
  }

  #printLogs(): void {
    for (const [name, node] of this.#cluster.nodes) {
      if (node.isUp) this.#print(`${name} ${node.log().map(entryText).join(" ")}`.trimEnd());
    }
  }

  #printApplied(): void {
    for (const [name, node] of this.#cluster.nodes) {
      if (node.isUp) this.#print(`${name} ${node.applied.join(" ")}`.trimEnd());
    }
  }

  #print(line: string): void {
    this.#output.push(line);
  }

  #printMessage(message: RaftMessage, lost: boolean): void {
    this.#reportChanges();
    if (this.#isHeartbeat(message) && !this.#showHeartbeats) return;
    const mark = lost ? "lost " : "";
    this.#print(`${mark}${message.from}->${message.to} ${messageText(message)}`);
  }

  /** Whether a message only shows that its sender is alive. */
  #isHeartbeat(message: RaftMessage): boolean {
    switch (message.kind) {
      case "heartbeat":
      case "heartbeatReply":
        return message.readToken === undefined;
      case "commit":
        return message.commitIndex <= (this.#reported.get(message.to)?.commit ?? 0);
      default:
        return false;
    }
  }

  /** Reports what changed at the nodes since the last check. */
  #reportChanges(): void {
    for (const [name, node] of this.#cluster.nodes) {
      if (!node.isUp) continue;
      const { role, term, leader, commitIndex } = node.raft.status();
      const state = `${role} term=${term} leader=${leader ?? "-"}`;
      if (this.#roles.get(name) !== state) this.#print(`  ${name} is ${state}`);
      this.#roles.set(name, state);
      const reported = this.#reported.get(name) ?? { commit: 0, reads: 0, installs: 0 };
      if (node.installs > reported.installs) this.#print(`  ${name} installed a snapshot`);
      if (commitIndex > reported.commit) this.#print(`  ${name} commits ${logIndex(commitIndex)}`);
      for (const read of node.reads.slice(reported.reads)) {
        const index = read.outcome === "confirmed" ? ` at ${read.index}` : "";
        this.#print(`  ${name} read ${read.token} ${read.outcome}${index}`);
      }
      const { installs, reads } = node;
      this.#reported.set(name, { commit: commitIndex, reads: reads.length, installs });
    }
  }
}

/** Splits the arguments at the keywords, in their order; absent keywords give empty parts. */
function split(args: string[], keywords: string[]): string[][] {
  const parts: string[][] = [[], ...keywords.map(() => [])];
  let part = 0;
  for (const arg of args) {
    const at = keywords.indexOf(arg);
    if (at >= 0) part = at + 1;
    else parts[part]?.push(arg);
  }
  return parts;
}

function entryText(entry: LogEntry): string {
  const text = entry.kind === "command" ? `:${fromUtf8(entry.data)}` : `:(${entry.kind})`;
  return `${entry.index}/${entry.term}${text}`;
}

function messageText(message: RaftMessage): string {
  switch (message.kind) {
    case "vote": {
      const flags = `${message.preVote ? "pre-" : ""}vote${message.transfer ? " transfer" : ""}`;
      return `${flags} term=${message.term} last=${message.lastIndex}/${message.lastTerm}`;
    }
    case "voteReply": {
      const kind = message.preVote ? "pre-vote" : "vote";
      return `${kind} ${message.granted ? "granted" : "refused"} term=${message.term}`;
    }
    case "append": {
      const entries = message.entries.map(entryText).join(" ");
      const prev = `prev=${message.prevIndex}/${message.prevTerm}`;
      return `append term=${message.term} ${prev} commit=${message.commitIndex} ${entries}`.trim();
    }
    case "appendAccepted":
      return `accepted term=${message.term} match=${message.matchIndex}`;
    case "appendRejected": {
      const hint = `hint=${message.hintIndex}/${message.hintTerm}`;
      return `rejected term=${message.term} prev=${message.prevIndex} ${hint}`;
    }
    case "heartbeat":
    case "heartbeatReply": {
      const token = message.readToken;
      const round = token === undefined ? "" : ` round=${token.term}.${token.counter}`;
      const name = message.kind === "heartbeat" ? "heartbeat" : "heartbeat reply";
      return `${name} term=${message.term}${round}`;
    }
    case "commit":
      return `commit term=${message.term} ${message.commitIndex}/${message.commitTerm}`;
    case "snapshotChunk": {
      const { meta, offset, data } = message;
      const bytes = `bytes=${offset}..${offset + data.length}/${meta.sizeBytes}`;
      return `chunk term=${message.term} snapshot=${meta.lastIndex}/${meta.lastTerm} ${bytes}`;
    }
    case "snapshotReply":
      return `chunk reply term=${message.term} next=${message.nextOffset}`;
    case "timeoutNow":
      return `timeout-now term=${message.term}`;
  }
}
