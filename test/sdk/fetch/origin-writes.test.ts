// The fetch client's retries of a write to an origin, against scripted endpoints on a fake clock.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { type ErrorCode, errorTable } from "../../../src/model/cache-error.js";
import { duplicateWriteText } from "../../../src/model/released-texts.js";
import { connect } from "../../../src/sdk/fetch.js";

const { DeleteRequest, DeleteResponse } = cache.v1;
const failure = (code: ErrorCode, message: string) => (): Response =>
  Response.json({ error: { ...errorTable[code], code, message } }, { status: 503 });
const responses = {
  deleted: () =>
    new Response(new Uint8Array(DeleteResponse.encode({ existed: true }).finish()), {
      headers: { "content-type": "application/proto" },
    }),
  duplicate: failure("INDETERMINATE", duplicateWriteText),
  failed: failure("ORIGIN_FAILED", "no worker, or a constraint"),
  lost: failure("INDETERMINATE", "the worker disconnected"),
};
const endpoints = ["http://127.0.0.1/first", "http://127.0.0.1/second"];

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each([
  ["deleted", "duplicate", true],
  ["deleted", "failed", true],
  ["failed", "duplicate", "refused"],
  ["lost", "duplicate", "indeterminate"],
  ["lost", "failed", "indeterminate"],
] as const)("awaits a slow attempt (%s) after a second one (%s)", async (slow, fast, expected) => {
  const sent: cache.v1.DeleteRequest[] = [];
  const send: typeof fetch = async (_url, request) => {
    if (sent.push(DeleteRequest.decode(request?.body as Uint8Array)) > 1) return responses[fast]();
    await new Promise((resolve) => setTimeout(resolve, 2000));
    return responses[slow]();
  };
  const rows = connect({ endpoints, fetch: send }).namespace("rows");
  const ending = rows.delete("1").catch(({ outcome }) => outcome);
  await vi.advanceTimersByTimeAsync(2000);
  expect(await ending).toBe(expected);
  expect(sent[0]?.requestSeq).toBeGreaterThan(0);
  expect(sent).toEqual([sent[0], sent[0]]);
});

it("does not replace a row that cannot be completed with the loader's", async () => {
  const send = async () => failure("ORIGIN_BUSY", "the row has unflushed changes")();
  const rows = connect({ endpoints, fetch: send }).namespace("rows");
  const ending = rows.getOrLoad("1", () => Uint8Array.of(1)).catch(({ code }) => code);
  await vi.advanceTimersByTimeAsync(5000);
  expect(await ending).toBe("ORIGIN_BUSY");
});
