// Checks whether a Redis request may run (known command, arity, authentication, subscriber mode,
// rate limit) and turns failures into replies. Errors use Redis' own texts where clients match on
// them.

import type { ErrorReporter } from "../../driver/internal-errors.js";
import { CacheError } from "../../model/cache-error.js";
import { type ErrorReply, errorReply, type Reply } from "../../protocol/resp/reply.js";
import { keysOf, syntaxProblem } from "../../redis/commands/command.js";
import { type Args, CommandError, textOf, upper } from "../../redis/types/args.js";
import { certificateOf } from "../admission/presented-credentials.js";
import type { RateLimiter } from "../admission/rate-limiter.js";
import { unknownCommand } from "./all-commands.js";
import { type Client, type Command, isClientCommand, noAuthError } from "./client.js";
import { errorOf } from "./command-dispatch.js";
import { permissionOf } from "./permissions.js";

const subscriberModeHint =
  "only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context";

/** The reply to a client that is not signed in. */
export function noAuthReply(socket: unknown): ErrorReply {
  const certificate = certificateOf(socket);
  const hint = certificate?.kind === "invalid" ? ` (${certificate.reason})` : "";
  return errorReply(noAuthError + hint);
}

/** Whether a command changes how replies are delivered, which requires a persistent connection. */
function changesReplies(command: Command, [, second]: Args): boolean {
  if (["hello", "monitor"].includes(command.name) || (isClientCommand(command) && command.pushes))
    return true;
  return command.name === "client" && upper(second) === "REPLY";
}

/** Why a request cannot run; undefined if it can. */
export function admissionError(
  client: Pick<Client, "caller" | "denial" | "version"> & {
    readonly isSubscriber: boolean;
    /** Whether its connection lasts for one request only, as over HTTP. */
    readonly isOneShot?: boolean;
  },
  command: Command | undefined,
  args: Args,
): string | undefined {
  if (command === undefined) {
    const [name = "", ...rest] = args.map(textOf);
    return unknownCommand(name, rest);
  }
  const problem = syntaxProblem(command, args);
  if (problem !== undefined) return problem;
  if (client.caller === undefined && permissionOf(command, args)?.action !== "none") {
    return client.denial("see")?.text;
  }
  if (client.isOneShot === true && changesReplies(command, args)) {
    const label = command.name.toUpperCase();
    return `ERR ${label} is not available over HTTP: it needs a persistent Redis connection`;
  }
  const isAllowed = isClientCommand(command) && command.allowsSubscribers === true;
  if (isAllowed || client.version === 3 || !client.isSubscriber) return undefined;
  return `ERR Can't execute '${command.name}': ${subscriberModeHint}`;
}

/**
 * Commands that decide how the following ones run. If the rate limit rejected one of them, the rest
 * of a pipeline would run in the wrong database, or outside its transaction.
 */
const neverLimited = new Set(["select", "multi", "discard", "reset"]);

/**
 * Charges a request to the rate limit, once per key. Returns the error if the limit is exceeded.
 */
export function rateLimitError(
  rateLimiter: RateLimiter,
  command: Command | undefined,
  args: Args,
): string | undefined {
  if (command !== undefined && neverLimited.has(command.name)) return undefined;
  const hasKeys =
    command !== undefined &&
    !isClientCommand(command) &&
    syntaxProblem(command, args) === undefined;
  try {
    rateLimiter.take(hasKeys ? Math.max(1, keysOf(command, args).length) : 1);
    return undefined;
  } catch (error) {
    if (!(error instanceof CacheError)) throw error;
    return errorOf(error).text;
  }
}

/** Converts a command's exception to an error reply. */
export function failureReply(error: unknown, command: string, errors: ErrorReporter): Reply {
  if (error instanceof CommandError) return errorReply(error.message);
  return errorOf(errors.report(error, command));
}
