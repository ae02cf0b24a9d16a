// A forwarded request keeps every field.
import { expect, it } from "vitest";
import { setRequest } from "../../jepsen-like/scenarios/directed/fixture/parts.js";
import { step } from "../../jepsen-like/scenarios/directed/redis/steps.js";
import { message } from "../../src/base/schema.js";
import { supportedVersions } from "../../src/model/cluster-version.js";
import { dataRequest } from "../../src/model/data-request.js";
import { epoch } from "../../src/model/ids.js";
import { forwardRequest, forwardVersion } from "../../src/service/forward.js";

it.each([setRequest("k", "v"), step("LPOP k")])("omits no field of a $kind request", (request) => {
  const newest = message(dataRequest, undefined, supportedVersions.newest);
  const forwarded = message(dataRequest, undefined, forwardVersion);
  expect(forwarded.encode(request)).toEqual(newest.encode(request));
});

it("forwards ignoreDeletes", () => {
  const request = setRequest("k", "v", { loadStamp: 1, ignoreDeletes: true });
  const decoded = forwardRequest.decode(
    forwardRequest.encode({ epoch: epoch(1), request }),
  ).request;
  expect(decoded.kind === "set" && decoded.ignoreDeletes).toBe(true);
});
