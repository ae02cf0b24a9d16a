// Counts the bytes that pass through a process. They leave dead buffers behind, so a node uses the
// count to decide when to look for garbage. Hot path: `npm run bench -- mix`.

const intervalBytes = 512 * 1024;

let countedBytes = 0;
let listener: (() => void) | undefined;

/** Sets the function to call after every 512 KiB. Only nodes have one. */
export function watchTraffic(onInterval: (() => void) | undefined): void {
  listener = onInterval;
  countedBytes = 0;
}

/** Every transport calls this for the bytes that it receives and sends. */
export function countTraffic(bytes: number): void {
  countedBytes += bytes;
  if (countedBytes < intervalBytes) return;
  countedBytes = 0;
  listener?.();
}
