// RENAME, RENAMENX and COPY between slots, without locks (PROTOCOL §16): read the versions of both
// keys, write the destination with `insync` if it is unchanged, then delete the source if it is
// unchanged.
//
// Invariant: the source is deleted only at a version that the destination has received. So no write
// to it is lost, at most one rename of it succeeds, and a failure never loses both keys.

import { bytesEqual, emptyBytes } from "../../base/bytes.js";
import { CacheError } from "../../model/cache-error.js";
import { introducedIn } from "../../model/feature-versions.js";
import type { ItemCommand } from "../../redis/commands/command.js";
import { copyReplaces } from "../../redis/commands/keys.js";
import type { StepCall, Watched } from "../../redis/steps.js";
import { type Args, bytesOf, CommandError, crossSlot, textOf } from "../../redis/types/args.js";
import { encodedBytes, ok, type Reply } from "../../resp/reply.js";
import { type ParsedReply, parseReply, ServerError } from "../../resp/reply-parser.js";
import type { Client } from "./client.js";
import { errorOf } from "./data.js";
import type { NamespaceMeta } from "./namespace-meta.js";

const attemptsMax = 8;
const moveCommands = new Set(["rename", "renamenx", "copy"]);

export function mayMove(client: Client, { name }: ItemCommand, meta: NamespaceMeta): boolean {
  if (client.kind !== "proxy" || client.isImporter || meta.isRelayed) return false;
  return moveCommands.has(name) && meta.clusterVersion >= introducedIn.crossSlotMoves;
}

/** @throws {CommandError | CacheError} when it fails without effect */
export async function moveAcrossSlots(
  client: Client,
  { name }: ItemCommand,
  args: Args,
): Promise<Reply> {
  const move = new Move(client, name, args);
  try {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const reply = await move.attempt();
      if (reply !== undefined) return reply;
    }
    throw new CommandError("TRYAGAIN the keys are in different slots, and kept changing");
  } catch (error) {
    const isReply = error instanceof CommandError || error instanceof CacheError;
    if (!move.written || !isReply) throw error;
    const text = "the destination was written, but the rename did not complete";
    return errorOf(new CacheError("INDETERMINATE", `${text}: ${error.message}`));
  }
}

class Move {
  /** The payload that the destination has received. */
  written: Uint8Array | undefined;
  readonly #client: Client;
  readonly #name: string;
  readonly #args: Args;

  constructor(client: Client, name: string, args: Args) {
    this.#client = client;
    this.#name = name;
    this.#args = args;
  }

  /** Returns undefined if one of the keys changed meanwhile. */
  async attempt(): Promise<Reply | undefined> {
    const name = this.#name;
    const [, from = emptyBytes, to = emptyBytes] = this.#args;
    const replaces = name === "copy" ? copyReplaces(this.#args) : name === "rename";
    const destination = await this.#watchDestination(to);
    const [source, tags, ttl, payload] =
      (await this.#runStep(from, { kind: "move-source", keys: [from] })) ?? [];
    if (!(payload instanceof Uint8Array)) {
      if (name === "copy") return 0;
      throw new CommandError("ERR no such key");
    }
    // An invalidation could reach the destination's shard before the value, and the source's after.
    if (tags !== 0) throw new CommandError(`${crossSlot}: a tagged value cannot leave its slot`);
    if (!replaces && destination.mark !== "" && this.written === undefined) return 0;
    const commands = [
      [
        bytesOf("RESTORE"),
        to,
        bytesOf(`${ttl === -1 ? 0 : Math.max(1, Number(ttl))}`),
        payload,
        bytesOf("REPLACE"),
      ],
    ];
    if (ttl === -1) commands.push([bytesOf("PERSIST"), to]);
    const event = name === "copy" ? "copy_to" : "rename_to";
    if (!(await this.#runStep(to, { kind: "move-end", commands, event }, [destination])))
      return undefined;
    if (name === "copy") return 1;
    this.written = payload;
    // ⚑ moved-source-is-unchanged
    const watched = [watch(from, source)];
    const removal = {
      kind: "move-end",
      commands: [[bytesOf("DEL"), from]],
      event: "rename_from",
    } as const;
    if (!(await this.#runStep(from, removal, watched))) return undefined;
    return name === "rename" ? ok : 1;
  }

  /** A retry may overwrite only the value that it wrote earlier, or it could undo another write. */
  async #watchDestination(key: Uint8Array): Promise<Watched> {
    const { written } = this;
    const kind = written === undefined ? "marks" : "move-source";
    const [mark, , , payload] = (await this.#runStep(key, { kind, keys: [key] })) ?? [];
    if (written && !(payload instanceof Uint8Array && bytesEqual(payload, written))) {
      throw new CommandError("other clients have changed both keys");
    }
    return watch(key, mark);
  }

  /** Returns undefined if a watched key has changed. */
  async #runStep(
    key: Uint8Array,
    work: StepCall["work"],
    watched: Watched[] = [],
  ): Promise<ParsedReply[] | undefined> {
    const options = { work, watched, isRead: work.kind !== "move-end" };
    const response = await this.#client.services.data.step(this.#client, key, options);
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

function watch(key: Uint8Array, mark: ParsedReply | undefined): Watched {
  return { key, mark: mark instanceof Uint8Array ? textOf(mark) : "" };
}
