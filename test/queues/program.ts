// A real program that keeps its jobs or messages in Redis, as the checks of this folder drive it.

/** What a program reports about its work. */
export type Reports = {
  /** A worker has done the job, or a client has received the message. */
  done(job: number): void;
  /** The program has complained, and goes on. */
  error(text: string): void;
};

export type RunningProgram = AsyncDisposable & {
  /** Rejects if the program cannot say whether it has the job. */
  add(job: number): Promise<void>;
  /** Checks what else the program offers, once all jobs are done. @throws {Error} if it is wrong */
  verify?(): Promise<void>;
};

/** Where a program finds Redis. */
export type RedisAddress = { readonly host: string; readonly port: number; readonly db: number };

export type Program = {
  readonly name: string;
  /**
   * The most jobs that it loses on Redis when a server dies with its connections, and the most that
   * it does once more.
   */
  readonly perCut: { readonly lost: number; readonly repeated: number };
  /** Whether it loses none when a server ends its connections in good order. */
  readonly bearsRestarts?: boolean;
  /** Whether it is notified of jobs only while it is connected. */
  readonly isSubscriber?: boolean;
  /** What has to be installed first; undefined = nothing. */
  missing?(): string | undefined;
  start(address: RedisAddress, reports: Reports): Promise<RunningProgram>;
};
