// Everything that protocol workloads need from a world: a clock and connections.

/** `proxy` and `cluster` are the Redis ports, `session` is the SDK's stream, `grpc` is unary. */
export type Protocol = "proxy" | "cluster" | "http" | "session" | "grpc";

/** The Redis database number of each namespace. */
export const databases = {
  /** Unevictable and replicated synchronously. The only one that the cluster port serves. */
  default: 0,
  /** The same in one slot, and durable if it has the queue preset. */
  jobs: 1,
  /** Evictable and replicated asynchronously. */
  pages: 2,
  /** A cache that is small enough to evict completely. */
  small: 3,
} as const;

export type Namespace = keyof typeof databases;

export type Target = {
  readonly protocol: Protocol;
  readonly node: string;
  readonly namespace: Namespace;
};

/** In Redis syntax. `session` and `grpc` translate GET, SET and DEL, and support nothing else. */
export type Command = readonly (string | number)[];

/** Starts with the Redis prefix, or with CLOSED (no reply arrived) or UNSENT. */
export type ErrorReply = { readonly error: string };
export type Reply = string | number | null | ErrorReply | readonly Reply[];

/** Replies and pushes are reported in the order of their arrival. */
export type ConnectionEvents = {
  reply(reply: Reply): void;
  push(message: readonly Reply[]): void;
  closed(): void;
};

export type Connection = {
  /** Sends the commands in one write, if the protocol can. Each gets one reply. */
  send(commands: readonly Command[]): void;
  /** Closes the connection after the bytes that were sent, without waiting for replies. */
  close(): void;
};

export type Clock = {
  /** Milliseconds since the run began. */
  now(): number;
  /** Returns a function that cancels the timer. */
  after(ms: number, fire: () => void): () => void;
};

export type Network = {
  readonly nodes: readonly string[];
  readonly protocols: readonly Protocol[];
  /** The client selects the database of a Redis connection itself. */
  connect(target: Target, events: ConnectionEvents): Connection;
  /** The node that a MOVED reply names by this address. */
  nodeAt(address: string): string | undefined;
};

export function sleep(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => clock.after(ms, resolve));
}
