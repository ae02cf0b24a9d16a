// Recognizes errors that mean the database is unreachable, as opposed to a failed query.

const socketCodes = "ECONN|ENOTFOUND|EPIPE|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|EAI_AGAIN";
const postgresCodes = "08|57P0";
const clientCodes = "P1001|P1002|P1008|P1017|P2024|CONNECT_|CONNECTION_";
const away = new RegExp(`^(?:${socketCodes}|${postgresCodes}|${clientCodes})`);
const texts = /connection (?:terminated|timeout|closed|refused)|can't reach database/i;
const depthMax = 5;

export function isDatabaseAway(error: unknown): boolean {
  let cause = error;
  for (let depth = 0; depth < depthMax && typeof cause === "object" && cause !== null; depth++) {
    const { code, message } = cause as { readonly code?: unknown; readonly message?: unknown };
    if (away.test(`${code}`) || texts.test(`${message}`)) return true;
    cause = (cause as { readonly cause?: unknown }).cause;
  }
  return false;
}
