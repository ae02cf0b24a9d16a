// Polls primaries for their replication positions, so that local replicas can bound how stale they
// are (PROTOCOL §9). It sends one request per node: five times a second while there are
// bounded-staleness reads or a home region, and otherwise once a second.

import { after, type Instant, isSameBeat, longAgo } from "../base/time.js";
import type { ControlState } from "../control/state/control-state.js";
import type { NodeId, ShardId } from "../model/ids.js";
import { holdersOf, type Member, sameMember } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import { AgeAnswers, unserved } from "../replication/age-answers.js";
import { type AgeQuestion, ageAnswer, ageQuestion } from "../replication/age-message.js";
import { type AgeProof, AgeProofs, type AskedAt, ageOf } from "../replication/age-proofs.js";
import { contactMs } from "../replication/contacts.js";
import type { CallServer, PeerCalls } from "./peer-calls.js";
import type { RegionWatch } from "./region-watch.js";
import type { ShardTable } from "./shard/shard-table.js";

export type AgeDriverOptions = {
  readonly self: Member;
  readonly clock: Clock;
  readonly calls: PeerCalls;
  readonly state: () => ControlState;
  readonly shards: Pick<ShardTable, "get">;
  readonly regions: Pick<RegionWatch, "asking" | "farVoters">;
  readonly wake: () => void;
};

type Call = Parameters<CallServer>[0];

/** The first cluster version whose nodes know this question. */
const version = 2;
/** Milliseconds between two questions to a node. */
const askEveryMs = 200;
/** Milliseconds for which a reader is expected to come again. */
const readersMs = 10_000;
/** Milliseconds after which an answer would prove nothing that anybody asks for. */
const answerMs = 5000;

export class AgeDriver {
  readonly #options: AgeDriverOptions;
  readonly #proofs = new AgeProofs();
  readonly #answers: AgeAnswers;
  /** Questions of this turn. */
  #open: {
    readonly from: NodeId;
    readonly question: AgeQuestion;
    readonly reply: Call["reply"];
  }[] = [];
  #askedAt: Instant = longAgo;
  /** When a read last used a staleness proof. */
  #usedAt: Instant = longAgo;
  /** Nodes to ask before their turn. */
  readonly #hurried = new Set<NodeId>();
  /** Facts derived from the shards' records, and the records. */
  #shards: ControlState["shards"] = [];
  /** The primaries of the shards that have a replica on this node. */
  #primaries: ReadonlySet<NodeId> = new Set();
  /** For each node, the shards that it replicates from this primary. */
  #ledFor: ReadonlyMap<NodeId, readonly ShardId[]> = new Map();

  constructor(options: AgeDriverOptions) {
    this.#options = options;
    this.#answers = new AgeAnswers(options.self.incarnation);
  }

  /** Asks the primaries when it is time. */
  tick(now: Instant): void {
    if (this.#options.state().clusterVersion < version) return;
    if (!this.#isDue(now)) {
      for (const node of this.#hurried) this.#ask(node);
    } else {
      this.#askedAt = now;
      this.#follow();
      const { regions } = this.#options;
      // ⚑ other-regions-are-asked
      const asked = new Set([...this.#primaries, ...regions.farVoters]);
      regions.asking(asked, now);
      for (const node of asked) this.#ask(node);
    }
    this.#hurried.clear();
  }

  /** Whether proofs are needed five times a second. */
  isUsed(now: Instant): boolean {
    return now - this.#usedAt < readersMs || this.#options.state().settings.home !== "";
  }

  #isDue(now: Instant): boolean {
    if (this.isUsed(now)) return now >= after(this.#askedAt, askEveryMs);
    // Together with the heartbeats of idle replicas.
    return !isSameBeat(this.#askedAt, now, contactMs);
  }

  /** Takes another node's question. It is answered at the end of the turn. */
  asked({ from, payload, reply }: Call): void {
    this.#open.push({ from, question: ageQuestion.decode(payload), reply });
    this.#options.wake();
  }

  /** Answers the open questions. Call it behind the records of the turn. */
  answer(): void {
    if (this.#open.length === 0) return;
    this.#follow();
    for (const { from, question, reply } of this.#open) {
      reply(ageAnswer.encode(this.#answerTo(from, question)));
    }
    this.#open = [];
  }

  /** The newest proof that the replica of a shard has reached. */
  proofOf(shard: ShardId): AgeProof | undefined {
    this.#usedAt = this.#options.clock.now();
    const copy = this.#options.shards.get(shard);
    if (copy === undefined) return undefined;
    return this.#proofs.of(shard, (epoch, last) => copy.has(epoch, last));
  }

  /** How old the data behind a proof is by now, at most; in milliseconds. */
  ageOf(proof: AgeProof): number {
    return ageOf(proof, this.#present(), this.#options.state().settings.slackMs);
  }

  /** Readers need newer proofs of this node's shards: asks it at the next tick. */
  hurry(node: NodeId): void {
    this.#hurried.add(node);
  }

  #present(): AskedAt {
    const { clock } = this.#options;
    return { now: clock.now(), wall: clock.wall() };
  }

  #ask(to: NodeId): void {
    const { self, calls, clock } = this.#options;
    // The clocks are read before the question leaves.
    const askedAt = this.#present();
    const question = this.#proofs.question(to);
    if (to === self.node) {
      // A primary that loses its lease may continue as a replica whose staleness is known.
      this.#proofs.take(to, askedAt, this.#answerTo(to, question), clock.now());
      return;
    }
    const payload = ageQuestion.encode(question);
    const deadline = after(askedAt.now, answerMs);
    const call = { to, method: "age", payload, deadline, decode: ageAnswer.decode } as const;
    calls.call(call, (outcome) => {
      if (outcome.kind !== "answered") return;
      // ⚑ age-from-question
      this.#proofs.take(to, askedAt, outcome.answer, clock.now());
    });
  }

  #answerTo(asker: NodeId, question: AgeQuestion): ReturnType<AgeAnswers["answer"]> {
    const { clock, shards } = this.#options;
    const now = clock.now();
    const led = this.#ledFor.get(asker) ?? [];
    // Read after the question came: an older position would pass as new ⚑.
    // ⚑ age-answer-in-one-turn
    const positions = led.map((shard) => {
      const position = shards.get(shard)?.position(now);
      return position === undefined ? unserved(shard) : { shard, ...position };
    });
    return this.#answers.answer(asker, question, positions, now);
  }

  /** Derives from the shard map which nodes to poll, and which shards others may ask about. */
  #follow(): void {
    const { self, state, shards: table } = this.#options;
    const { shards, nodes } = state();
    if (shards === this.#shards) return;
    this.#shards = shards;
    const primaries = new Set<NodeId>();
    const ledFor = new Map<NodeId, ShardId[]>();
    for (const shard of shards) {
      const { id, primary } = shard;
      if (primary === undefined || table.get(id) === undefined) continue;
      primaries.add(primary.node);
      if (!sameMember(primary, self)) continue;
      for (const { node } of holdersOf(shard)) {
        const led = ledFor.get(node);
        if (led === undefined) ledFor.set(node, [id]);
        else led.push(id);
      }
    }
    this.#primaries = primaries;
    this.#ledFor = ledFor;
    this.#answers.retain((node) => nodes.has(node));
    this.#proofs.retain((shard) => table.get(shard) !== undefined);
  }
}
