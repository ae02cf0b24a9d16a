// What the listener passes to the connection of each Redis client.

import type { ErrorReporter } from "../../driver/internal-errors.js";
import type { Logger } from "../../ports/logger.js";
import type { ReplyWriter } from "../../protocol/resp/reply-writer.js";
import type { CommandIndex } from "../../redis/commands/command-index.js";
import type { ClientMemory } from "../admission/client-memory.js";
import type { AccessGuard } from "../admission/guard.js";
import type { RateLimiters } from "../admission/rate-limiter.js";
import type { TurnBudget } from "../admission/turn-budget.js";
import type { Command, Services } from "./client.js";
import type { PipelineDeps } from "./command-pipeline.js";
import type { TunneledClient } from "./transport.js";

/** The dependencies of one client connection. */
export type ConnectionOptions = {
  readonly id: number;
  readonly kind: "cluster" | "proxy";
  readonly localAddress: string;
  readonly services: Services;
  /** For a listener that has already authenticated its client. */
  readonly tunnel?: TunneledClient | undefined;
};

/** Dependencies shared by all connections of a node. */
export type SharedDeps = PipelineDeps & {
  readonly guard: AccessGuard;
  readonly limiters: RateLimiters;
  readonly index: CommandIndex<Command>;
  /** Shared by all connections, since only one of them writes at a time. */
  readonly writer: ReplyWriter;
  readonly traffic: { bytesIn: number; bytesOut: number };
  readonly share: TurnBudget;
  readonly memory: ClientMemory;
  readonly errors: ErrorReporter;
  readonly isSecure: boolean;
  readonly logger: Logger;
};
