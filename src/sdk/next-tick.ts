// Captures `process.nextTick` at module load. Fake timers in test runners replace it, which would
// stall the client.

export const nextTick: typeof process.nextTick = process.nextTick.bind(process);
