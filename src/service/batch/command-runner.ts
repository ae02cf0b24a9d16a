// Runs single-key Redis commands in a batch on local primaries, for this node's clients or for
// those of a peer (PROTOCOL §16). Hot path: bench:mix.

import { emptyBytes } from "../../base/bytes.js";
import type { RequestIdentity } from "../../model/data-request.js";
import type { Sequence } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import type { StepItems } from "../../model/step.js";
import type { Reply } from "../../resp/reply.js";
import { codeOfReply } from "../../resp/reply-code.js";
import { ReplyWriter, type RespVersion } from "../../resp/reply-writer.js";
import type { FastPath } from "../fast-path.js";
import { BatchView } from "./batch-view.js";

/** Runs a command; undefined = it needs a step. The composition root supplies it. */
export type BatchProgram = (words: readonly Uint8Array[], view: StepItems) => Reply | undefined;

/** A command whose only key is its first argument. */
export type BatchedCommand = {
  readonly namespace: string;
  readonly version: RespVersion;
  readonly words: readonly Uint8Array[];
  readonly isRead: boolean;
  /** Tells a node of cluster version 4 whether its lookup counts as a hit or miss. */
  readonly isCounted: boolean;
};

export class CommandRunner {
  /** The record of the last command; `noSequence` = it has none. */
  sequence: Sequence = noSequence;
  readonly batch: FastPath;
  readonly #program: BatchProgram;
  readonly #view: BatchView;
  readonly #writer = new ReplyWriter();

  constructor(batch: FastPath, program: BatchProgram) {
    this.batch = batch;
    this.#program = program;
    this.#view = new BatchView(batch);
  }

  /**
   * Returns the encoded reply, which may leave once the batch has ended under its lease.
   * undefined = the command has had no effect.
   * @param epoch that the caller routed by; 0 = none
   * @param identity of a write that may be retried as a step
   */
  run(command: BatchedCommand, epoch: number, identity?: RequestIdentity): Uint8Array | undefined {
    const { words, isRead } = command;
    const view = this.#view;
    const route = this.batch.routeOf(command.namespace);
    if (!route?.isBatched || !view.open(route, words[1] ?? emptyBytes, "key", isRead)) {
      return undefined;
    }
    // ⚑ forwarded-command-is-new
    const isRepeated = identity !== undefined && !view.shard.store.isNew(identity);
    if (isRepeated || !view.shard.servesAt(epoch)) return undefined;
    const reply = this.#program(words, view);
    const encoded = reply === undefined ? undefined : this.#commit(command, reply, identity);
    if (encoded === undefined) view.uncount();
    if (encoded !== undefined) this.batch.countUnmetered();
    const isLogged = view.change !== undefined || identity !== undefined;
    this.sequence = isLogged ? this.batch.item.sequence : noSequence;
    return encoded;
  }

  /** Encodes the reply first, since the commit may overwrite the values that it refers to. */
  #commit(
    { version }: BatchedCommand,
    reply: Reply,
    identity: RequestIdentity | undefined,
  ): Uint8Array | undefined {
    const code = identity === undefined ? 0 : codeOfReply(reply);
    if (code === undefined) return undefined;
    const writer = this.#writer;
    writer.version = version;
    writer.reply(reply);
    // ⚑ forwarded-command-is-remembered
    if (this.#view.commit(identity, code)) return writer.take();
    writer.cut(0);
    return undefined;
  }
}
