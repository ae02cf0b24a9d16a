// The interface for running a long script or command in a background thread (PROTOCOL §16). The
// threads exchange the encoded messages of model/long-steps.

export type StepRun = {
  readonly job: Uint8Array;
  /** Serves a read of the job, on the node's own thread. */
  fetch(request: Uint8Array): Uint8Array;
  /** Called once in a later turn, unless the run is cancelled. An error means the thread failed. */
  done(outcome: Uint8Array | Error): void;
};

export type StepRunner = {
  /** Starts a run. Each one that is neither done nor cancelled occupies a thread. */
  start(run: StepRun): { cancel(): void };
  /** Called in a turn of its own before a commit that allocates tens of megabytes. */
  prepareHeap?(): void;
};
