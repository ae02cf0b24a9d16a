// How an origin worker judges its lag and its origin, and keeps secrets out of its errors.

import { expect, it } from "vitest";
import { redactSecrets } from "../../../src/base/redaction.js";
import { LagMeter } from "../../../src/workers/origin/cdc/lag-meter.js";
import { secretsOf } from "../../../src/workers/origin/origin-jobs.js";
import { originSettings } from "../../../src/workers/origin/origin-options.js";
import { SourceHealth } from "../../../src/workers/origin/source-health.js";
import { ServiceSource } from "../../../src/workers/origin/sources/service-source.js";
import { varnish } from "../../../src/workers/purge/purge-target.js";
import { eventually } from "../../eventually.js";

type Position = (second: number) => number | undefined;

it.each<[string, Position, Position, object]>([
  ["an idle database", () => 100, () => 100, { bytes: 0, ms: 0 }],
  ["a worker that keeps up", (at) => 100 * at, (at) => 100 * at - 1, { bytes: 1, ms: 0 }],
  ["a slow stream", (at) => 100 * at, (at) => 50 * at, { bytes: 3000, ms: 29_000 }],
  ["a lost stream", (at) => 100 * at, (at) => (at > 1 ? undefined : 100), { ms: 58_000 }],
  ["a silent database", (at) => (at > 9 ? undefined : 100), () => 100, { ms: 50_000 }],
  ["a restored database", (at) => (at > 9 ? 50 : 900), () => 50, { bytes: 0, ms: 0 }],
])("measures the lag of %s", async (_name, endAt, processedAt, expected) => {
  const meter = new LagMeter();
  const lags: object[] = [];
  for (let second = 1; second <= 60; second++) {
    await meter.sample(async () => BigInt(endAt(second) ?? "no response"), second * 1000);
    const processed = processedAt(second);
    lags.push(meter.lag(processed === undefined ? undefined : BigInt(processed), second * 1000));
  }
  expect(lags.at(-1)).toMatchObject(expected);
});

it.each([
  ["one failure", [0], 1, undefined],
  ["a burst", [0, 0, 0, 1], 1, undefined],
  ["rare failures", [0, 20, 40, 60], 60, "denied"],
  ["two failures", [0, 3600], 3600, undefined],
  ["a long burst and a late failure", [...Array(5000).fill(0), 3600], 3660, "denied"],
  ["lasting failures", [0, 3, 6], 6, "denied"],
  ["failures that have ended", [0, 3, 6], 20, undefined],
])("judges an origin after %s of writes", (_name, seconds, now, expected) => {
  const health = new SourceHealth({}, AbortSignal.abort());
  for (const second of seconds) health.recordFailure("write", new Error("denied"), second * 1000);
  health.recordSuccess("read");
  expect(health.problem(now * 1000)).toBe(expected);
  health.recordSuccess("write");
  expect(health.problem(now * 1000)).toBeUndefined();
});

it.each([1, 13, 60, 240, 3600, 86_400])("reports an origin that fails a load every %i s", (gap) => {
  const health = new SourceHealth({}, AbortSignal.abort());
  const lastAt = 10 * gap * 1000;
  for (let now = 0; now <= lastAt; now += gap * 1000) {
    if (now < 3 * gap * 1000) expect(health.problem(now)).toBeUndefined();
    if (now > 6 * gap * 1000) expect(health.problem(now)).toBe("denied");
    health.recordFailure("read", new Error("denied"), now);
  }
  expect(health.problem(lastAt + Math.max(12, 2 * gap) * 1000)).toBeUndefined();
  health.recordSuccess("read");
  expect(health.problem(lastAt)).toBeUndefined();
});

it("does not quote a malformed header to the caller", async () => {
  const headers = { "x-key": "s3\ncr" };
  const source = new ServiceSource({ url: "http://127.0.0.1/{key}", headers });
  await expect(source.load("a", AbortSignal.abort())).rejects.toThrow(
    /^the origin service's header "x-key" is malformed$/,
  );
});

it.each(["key", "sig", "token"])("keeps the parameter %s out of a purge job's name", (name) => {
  const target = varnish(
    { url: `http://proxy/purge?${name}=s3cr`, authorization: undefined },
    "bans",
  );
  expect(target.name).toBe("varnish http://proxy/purge");
});

it("probes a database after a failure, until it works again", async () => {
  const probes = [() => Promise.reject(new Error("locked out")), () => Promise.resolve()];
  const probe = () => (probes.shift() ?? expect.unreachable)();
  const health = new SourceHealth({ probe }, new AbortController().signal);
  health.recordFailure("read", new Error("terminated"), 0);
  await eventually(() => expect(health.problem(0)).toBe("locked out"));
  await eventually(() => expect(health.problem(0)).toBeUndefined());
});

it("masks the secrets of its configuration", () => {
  const postgres = "postgres://app:p(w)+1@db/shop";
  const api = { url: "http://api/{key}?token=t0k", headers: { authorization: "Bearer s3.cr" } };
  const tables = { users: { namespace: "users", key: "{id}" } };
  const secrets = secretsOf(originSettings({ cache: "a:1", postgres, tables, services: { api } }));
  expect(redactSecrets("app: p(w)+1, t0k, s3.cr at redis://x:y@host", secrets)).toBe(
    "app: ***, ***, *** at redis://***@host",
  );
});
