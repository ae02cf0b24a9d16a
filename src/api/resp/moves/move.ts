// The parts of RENAME or COPY between hash slots, each an atomic operation: read the source, write
// the destination, delete the source.
//
// Invariant: the source is deleted only at a version that the destination has received. So no write
// to it is lost and a failure never loses both keys, even without holds.

import { emptyBytes } from "../../../base/bytes.js";
import { CacheError } from "../../../model/cache-error.js";
import type { KeyHold } from "../../../model/key-hold.js";
import { encodedBytes, ok, type Reply } from "../../../protocol/resp/reply.js";
import { type ParsedReply, parseReply, ServerError } from "../../../protocol/resp/reply-parser.js";
import { copyReplaces } from "../../../redis/commands/keys.js";
import { type Args, bytesOf, CommandError, crossSlot, textOf } from "../../../redis/types/args.js";
import type { Client } from "../client.js";
import type { StepOptions } from "../command-dispatch.js";

export type MovedValue = {
  /** Changes whenever the key does. */
  readonly mark: string;
  /** −1 means no expiry. */
  readonly ttlMs: number;
  readonly payload: Uint8Array;
};

type Conditions = Pick<StepOptions, "hold" | "watched">;

export class Move {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly isCopy: boolean;
  /** Whether an existing destination is overwritten. */
  readonly replaces: boolean;
  readonly successReply: Reply;
  /** Whether the destination has received the value. */
  isWritten = false;
  readonly #client: Client;

  constructor(client: Client, name: string, args: Args) {
    this.#client = client;
    this.from = args[1] ?? emptyBytes;
    this.to = args[2] ?? emptyBytes;
    this.isCopy = name === "copy";
    this.replaces = this.isCopy ? copyReplaces(args) : name === "rename";
    this.successReply = name === "rename" ? ok : 1;
  }

  /** The mark of a key, which is empty if the key is absent. */
  async markOf(key: Uint8Array, hold: KeyHold): Promise<string> {
    const [mark] = (await this.#runStep(key, { kind: "marks", keys: [key] }, { hold })) ?? [];
    return mark instanceof Uint8Array ? textOf(mark) : "";
  }

  /** Returns undefined if COPY finds no source. @throws {CommandError} when it cannot be moved */
  async readSource(hold: KeyHold): Promise<MovedValue | undefined> {
    const { from } = this;
    const [mark, tags, ttl, payload] =
      (await this.#runStep(from, { kind: "move-source", keys: [from] }, { hold })) ?? [];
    if (!(payload instanceof Uint8Array && mark instanceof Uint8Array)) {
      if (this.isCopy) return undefined;
      throw new CommandError("ERR no such key");
    }
    // An invalidation could reach the destination's shard before the value, and the source's after.
    if (tags !== 0) throw new CommandError(`${crossSlot}: a tagged value cannot leave its slot`);
    return { mark: textOf(mark), ttlMs: Number(ttl), payload };
  }

  async writeDestination({ ttlMs, payload }: MovedValue, hold: KeyHold): Promise<void> {
    const { to } = this;
    const ttl = bytesOf(`${ttlMs === -1 ? 0 : Math.max(1, ttlMs)}`);
    const commands = [[bytesOf("RESTORE"), to, ttl, payload, bytesOf("REPLACE")]];
    if (ttlMs === -1) commands.push([bytesOf("PERSIST"), to]);
    const event = this.isCopy ? "copy_to" : "rename_to";
    await this.#runStep(to, { kind: "move-end", commands, event }, { hold });
    this.isWritten = true;
  }

  /** Returns false if the source has changed since it was read. */
  async deleteSource({ mark }: MovedValue, hold?: KeyHold): Promise<boolean> {
    const { from } = this;
    // ⚑ moved-source-is-unchanged
    const watched = [{ key: from, mark }];
    const commands = [[bytesOf("DEL"), from]];
    const work = { kind: "move-end", commands, event: "rename_from" } as const;
    return (await this.#runStep(from, work, { watched, hold })) !== undefined;
  }

  /** Returns undefined if a watched key has changed. */
  async #runStep(
    key: Uint8Array,
    work: StepOptions["work"],
    conditions: Conditions,
  ): Promise<ParsedReply[] | undefined> {
    const options = { work, isRead: work.kind !== "move-end", ...conditions };
    const response = await this.#client.services.dispatcher.step(this.#client, key, options);
    if ("kind" in response) {
      const { code, text } = response;
      throw code === undefined ? new CommandError(text) : new CacheError(code, text);
    }
    if (response.isAborted) return undefined;
    const replies = response.replies.map((reply) => parseReply(encodedBytes(reply)));
    for (const reply of replies)
      if (reply instanceof ServerError) throw new CommandError(reply.message);
    return replies;
  }
}
