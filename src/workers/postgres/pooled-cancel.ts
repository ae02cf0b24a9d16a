// Ends statements that run behind a pooler. `pg_cancel_backend` cannot: it needs a free connection
// of the pooler, and a process id that the pooler hides.

import { connect } from "node:net";
import type { ClientBase } from "pg";

const deadlines = new WeakMap<AbortSignal, number>();
/** The signal must abort first, so that the statement's error is not blamed on a row. */
const marginMs = 100;
const cancelRequestCode = 80_877_102;

/** Like `AbortSignal.timeout`, but {@link statementMsFor} knows its deadline. */
export function deadlineSignal(timeoutMs: number): AbortSignal {
  const signal = AbortSignal.timeout(timeoutMs);
  deadlines.set(signal, performance.now() + timeoutMs);
  return signal;
}

/** The statement timeout for work that begins now; infinite if the signal has no deadline. */
export function statementMsFor(signal: AbortSignal | undefined): number {
  const deadline = (signal && deadlines.get(signal)) ?? Number.POSITIVE_INFINITY;
  return Math.max(0, Math.ceil(deadline - performance.now())) + marginMs;
}

type Endpoint = Readonly<{ host: string; port: number; processID: number; secretKey: number }>;

/** Sends the protocol's CancelRequest, which a pooler forwards. Never rejects. */
export function requestCancel(client: ClientBase, timeoutMs: number): Promise<unknown> {
  const { host, port, processID, secretKey } = client as unknown as Endpoint;
  const packet = Buffer.alloc(16);
  const fields = [packet.length, cancelRequestCode, processID, secretKey];
  for (const [at, field] of fields.entries()) packet.writeInt32BE(field, 4 * at);
  const socket = connect(
    host.startsWith("/") ? { path: `${host}/.s.PGSQL.${port}` } : { host, port },
  );
  socket.setTimeout(timeoutMs, () => socket.destroy()).on("error", () => undefined);
  socket.resume().write(packet);
  return new Promise((resolve) => socket.on("close", resolve));
}
