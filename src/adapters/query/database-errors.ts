// Recognizes errors that mean the database is unreachable, as opposed to a failed query.

const socketCodes = "ECONN|ENOTFOUND|EPIPE|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|EAI_AGAIN";
const postgresCodes = "08|57P0";
const clientCodes = "P1001|P1002|P1008|P1017|P2024|CONNECT_|CONNECTION_";
const unavailableCodes = new RegExp(`^(?:${socketCodes}|${postgresCodes}|${clientCodes})`);
const unavailableMessages =
  /connection (?:terminated|timeout|closed|refused)|can't reach database/i;
const depthMax = 5;

const refusedCodes = /^(?:ECONNREFUSED|ENOTFOUND|EAI_AGAIN|57P03|P1001|P2024|CONNECT_TIMEOUT)/;
/** Anchored, because other messages quote a statement's values. */
const refusedMessages =
  /^(?:connect E|Connection terminated due to connection timeout|timeout exceeded when trying)/;

export function isDatabaseUnavailable(error: unknown): boolean {
  return matches(error, unavailableCodes, unavailableMessages);
}

/** Whether no connection was established, so that the statement had no effect. */
export function wasNeverSent(error: unknown): boolean {
  return matches(error, refusedCodes, refusedMessages);
}

function matches(error: unknown, codes: RegExp, messages: RegExp): boolean {
  let cause = error;
  for (let depth = 0; depth < depthMax && typeof cause === "object" && cause !== null; depth++) {
    const { code, message } = cause as { readonly code?: unknown; readonly message?: unknown };
    if (codes.test(`${code}`) || messages.test(`${message}`)) return true;
    cause = (cause as { readonly cause?: unknown }).cause;
  }
  return false;
}
