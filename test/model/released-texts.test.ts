// Released nodes and clients compare these sentences. A failure here is a compatibility break.

import { expect, it } from "vitest";
import { errorMessage } from "../../src/api/grpc/error-status.js";
import { type ErrorReason, errorFor, hasReason } from "../../src/model/error-reason.js";
import * as texts from "../../src/model/released-texts.js";
import { errorOfMessage } from "../../src/sdk/call/call-failure.js";
import { forwardResponse } from "../../src/service/forward.js";

const released: Record<ErrorReason, string> = {
  "load-backoff":
    "ORIGIN_BUSY the last loads of this key failed, so it is backing off; retry later",
  "duplicate-write": "INDETERMINATE an earlier attempt of this write may have reached the origin",
  "worker-lost": "INDETERMINATE the origin worker disconnected during the write",
  "hold-lost": "CONFLICT the hold on the key has expired, or its primary has changed",
  "slice-exceeded": "OVERLOADED the operation is too long for the main thread",
  "long-step-timeout":
    "OVERLOADED the request timed out during a long operation, and has had no effect",
  "reply-lost": "INDETERMINATE command applied; reply too large to replay on retry",
};
const reasons = Object.keys(released) as ErrorReason[];

it.each(reasons)("sends %s as released, to clients and to peers", (reason) => {
  const error = errorFor(reason);
  expect(`${error.code} ${error.message}`).toBe(released[reason]);
  const response = forwardResponse.decode(
    forwardResponse.encode({ ok: false, error, shard: undefined }),
  );
  const forwarded = response.ok ? expect.unreachable() : response.error;
  for (const received of [errorOfMessage(errorMessage(error)), forwarded]) {
    expect(reasons.filter((one) => hasReason(received, one))).toEqual([reason]);
  }
});

it.each(reasons)("does not take an origin's text for %s", (reason) => {
  const { message } = errorFor(reason);
  expect(hasReason({ code: "ORIGIN_FAILED", message }, reason)).toBe(false);
});

it("keeps the other released sentences", () => {
  expect(texts).toMatchObject({
    unsentPrefix: "not sent: ",
    smallerReadHint: "ask for less at once",
  });
  expect(texts.removedStoreText("n1")).toBe(
    "n1 was removed; it may come back with an empty data directory",
  );
  const foreign = texts.foreignPeerText({ node: "n1", cluster: "a" }, { node: "n2", cluster: "b" });
  expect(foreign).toBe("n1 belongs to cluster a, but n2 to b");
  expect(texts.rejectingCluster(foreign)).toBe("b");
});
