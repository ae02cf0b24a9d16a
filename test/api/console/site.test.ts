// Which host names a node accepts for its pages and commands, and which may belong to another site.
import { expect, it } from "vitest";
import { crossSiteProblem } from "../../../src/api/console/site.js";

const nodes = [{ address: "cache-1.example:7401", httpAddress: "0.0.0.0:7501" }];

it.each([
  ["10.0.0.7:7501", true, true],
  ["localhost:7501", true, true],
  ["cache-1.example:7501", true, true],
  ["holdfast:7501", false, true],
  ["holdfast.default.svc:7501", false, true],
  ["printer.local:7501", false, true],
  ["evil.example:7501", false, false],
  ["local.evil.example", false, false],
])("%s: on loopback %s, on a network %s", (host, onLoopback, onNetwork) => {
  const isAccepted = (isLocal: boolean) => {
    const visit = { headers: { host }, isSecure: false, isLocal, nodes };
    return crossSiteProblem(visit, false) === undefined;
  };
  expect([isAccepted(true), isAccepted(false)]).toEqual([onLoopback, onNetwork]);
});
