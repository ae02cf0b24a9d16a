// How a node tells a client that another attempt of its call owns the write to the origin
// (PROTOCOL §14). This file has no imports, because `holdfast/fetch` bundles it.

/** The message of that INDETERMINATE error. Clients compare it, so it must not change. */
export const duplicateWriteText = "an earlier attempt of this write may have reached the origin";

/** The message for the attempt that a worker was running when it failed. Also compared. */
export const workerLostText = "the origin worker disconnected during the write";

/** Whether the attempt had no effect, and only another attempt of the call can have its result. */
export function isDuplicateWrite({ message }: Error): boolean {
  return message === duplicateWriteText;
}
