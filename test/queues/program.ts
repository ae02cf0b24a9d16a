// The test interface to a real program that stores its jobs or messages in Redis.

/** Callbacks for a program's progress. */
export type ProgressReporter = {
  /** A worker has done the job, or a client has received the message. */
  done(job: number): void;
  /** Reports a nonfatal error of the program. */
  error(text: string): void;
};

export type RunningProgram = AsyncDisposable & {
  /** Rejects if the outcome of the submission is unknown. */
  add(job: number): Promise<void>;
  /** Checks the program's other features once all jobs are done. @throws {Error} on failure */
  verify?(): Promise<void>;
};

/** A Redis server and database. */
export type RedisAddress = { readonly host: string; readonly port: number; readonly db: number };

export type Program = {
  readonly name: string;
  /**
   * The maximum jobs lost, and executed twice, on Redis when a server crash drops its connections.
   */
  readonly perDisconnect: { readonly lost: number; readonly repeated: number };
  /** Whether it loses no jobs when a server closes its connections gracefully. */
  readonly toleratesRestarts?: boolean;
  /** Whether it is notified of jobs only while it is connected. */
  readonly isSubscriber?: boolean;
  /** The name of a required package that is not installed, if any. */
  missing?(): string | undefined;
  start(address: RedisAddress, reporter: ProgressReporter): Promise<RunningProgram>;
};
