// The wire format of the Redis commands that a node forwards to another one as a batch, and the
// receiver's side of that call (PROTOCOL §16). Hot path: bench:mix.
//
//   request:  namespace | RESP version | client | acked up to | (flags | epoch | number | words)*
//   response: (reply | sequence)*, where an empty reply means that the command has had no effect
//
// An empty response means that the lease ended during the batch.

import { DecodeError, Reader, Writer } from "../../base/binary.js";
import { emptyBytes, InternedTexts } from "../../base/bytes.js";
import { checkIdentity } from "../../cache/write/request-check.js";
import type { RequestIdentity } from "../../model/data-request.js";
import type { IdentitySource } from "../../model/identity-source.js";
import type { ClientId, Sequence } from "../../model/ids.js";
import type { BatchedCommand, CommandRunner } from "./command-runner.js";

export const frameCommandsMax = 256;
/** Bytes of replies after which the remaining commands of a frame are declined. */
const responseBytesMax = 1024 * 1024;
const [readFlag, countedFlag] = [1, 2];
const names = new InternedTexts();

export type CommandAnswer = { readonly reply: Uint8Array; readonly sequence: Sequence };

type Received = BatchedCommand & {
  readonly epoch: number;
  readonly identity: RequestIdentity | undefined;
};

export function beginFrame({ namespace, version }: BatchedCommand, from: IdentitySource): Writer {
  return new Writer(1024)
    .string(namespace)
    .u8(version)
    .string(from.clientId)
    .varint(from.ackedUpTo);
}

/** @param requestSeq 0 for a read */
export function addCommand(
  frame: Writer,
  { words, isRead, isCounted }: BatchedCommand,
  epoch: number,
  requestSeq: number,
): void {
  frame.u8((isRead ? readFlag : 0) | (isCounted ? countedFlag : 0));
  frame.varint(epoch).varint(requestSeq).varint(words.length);
  for (const word of words) frame.bytes(word);
}

/** Runs a frame and returns its response. @throws {DecodeError} before any command has run */
export function serveFrame(runner: CommandRunner, payload: Uint8Array): Uint8Array {
  const commands = decodeCommands(new Reader(payload));
  const response = new Writer(1024);
  const isServing = runner.batch.begin();
  for (const one of commands) {
    const mayRun = isServing && response.length < responseBytesMax;
    const reply = mayRun ? runner.run(one, one.epoch, one.identity) : undefined;
    response.bytes(reply ?? emptyBytes).varint(reply === undefined ? 0 : runner.sequence);
  }
  return runner.batch.end() ? response.finishPooled() : emptyBytes;
}

function decodeCommands(reader: Reader): Received[] {
  const namespace = reader.repeatedText(names);
  const version = reader.u8() === 3 ? 3 : 2;
  const clientId = reader.repeatedText(names) as ClientId;
  const ackedUpTo = reader.varint();
  const malformed = checkIdentity({ clientId, requestSeq: ackedUpTo + 1, ackedUpTo });
  if (malformed !== undefined) throw new DecodeError(malformed.message);
  const commands: Received[] = [];
  while (reader.remaining > 0) {
    if (commands.length === frameCommandsMax) throw new DecodeError("too many commands in a batch");
    const flags = reader.u8();
    const epoch = reader.varint();
    const requestSeq = reader.varint();
    const words = new Array<Uint8Array>(reader.count());
    for (let i = 0; i < words.length; i++) words[i] = reader.bytes();
    const isRead = (flags & readFlag) !== 0;
    const isCounted = (flags & countedFlag) !== 0;
    const identity = isRead ? undefined : { clientId, requestSeq, ackedUpTo };
    commands.push({ namespace, version, words, isRead, isCounted, epoch, identity });
  }
  return commands;
}

/** @throws {DecodeError} when the response is malformed */
export function decodeAnswers(payload: Uint8Array): CommandAnswer[] {
  const reader = new Reader(payload);
  const answers: CommandAnswer[] = [];
  while (reader.remaining > 0) {
    answers.push({ reply: reader.bytes(), sequence: reader.varint() as Sequence });
  }
  return answers;
}
