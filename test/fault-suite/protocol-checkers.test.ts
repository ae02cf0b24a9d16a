// Each checker of the protocol scenario accepts correct histories and rejects forged ones.
import { describe, expect, it } from "vitest";
import type { Call } from "../../jepsen-like/protocols/call.js";
import { checkConservation } from "../../jepsen-like/protocols/checkers/conservation.js";
import {
  checkCachedValue,
  checkRemoval,
} from "../../jepsen-like/protocols/checkers/convergence.js";
import type { Finding, Tolerance } from "../../jepsen-like/protocols/checkers/finding.js";
import { checkHealth, checkReadiness } from "../../jepsen-like/protocols/checkers/health.js";
import { checkSurvival, hasLostWrites } from "../../jepsen-like/protocols/checkers/loss.js";
import {
  checkDisconnect,
  checkMonotonicReads,
  checkSequence,
  checkUpdates,
} from "../../jepsen-like/protocols/checkers/order.js";
import {
  checkErrors,
  checkGoodput,
  checkRecovered,
} from "../../jepsen-like/protocols/checkers/recovery.js";
import type { Reply } from "../../jepsen-like/protocols/ports.js";
import { checkRace } from "../../jepsen-like/protocols/workloads/loads.js";

const indeterminate = { error: "INDETERMINATE timed out" };
const rejected = { error: "CLUSTERDOWN no primary" };

function call(text: string, reply: Reply, sentAt = 0, overrides: Partial<Call> = {}): Call {
  const target = { protocol: "proxy", node: "n1", namespace: "jobs" } as const;
  const command = text.split(" ");
  return { id: 0, client: 1, command, reply, sentAt, endedAt: sentAt + 1, ...target, ...overrides };
}

/** A request every 500 ms in this interval. */
function requests(from: number, to: number, reply: Reply): Call[] {
  return Array.from({ length: (to - from) / 500 }, (_, at) =>
    call("GET k", reply, from + at * 500),
  );
}

function checksOf(findings: readonly Finding[]): string {
  return findings.map(({ check }) => check).join();
}

describe("conservation", () => {
  const check = (
    jobs: Record<string, Reply>,
    popped: Reply[],
    queued: string[],
    errorsForMs = 1,
    isDamaged = false,
  ) => {
    const pushes = Object.entries(jobs).map(([job, reply]) => call(`RPUSH q ${job}`, reply));
    const pops = popped.map((reply) => call("LPOP q", reply));
    const remaining = call("LRANGE q 0 -1", queued);
    const facts = {
      errorsForMs,
      from: 0,
      damaged: new Set(isDamaged ? [remaining.namespace] : []),
    };
    return checksOf(checkConservation({ pushes, pops, remaining }, facts));
  };

  it("accepts delivered and queued jobs, and either outcome of an indeterminate push", () => {
    expect(
      check({ a: 1, b: 2, c: indeterminate, d: indeterminate }, ["a", null, ["q", "b"]], ["c"]),
    ).toBe("");
  });

  it("excuses one job for each pop without a known outcome", () => {
    expect(check({ a: 1, b: 2 }, [indeterminate, { error: "CLOSED by the node" }], [])).toBe("");
    expect(check({ a: 1, b: 2 }, [indeterminate, rejected], [])).toBe("conservation/job-lost");
  });

  it("excuses lost and repeated jobs of a damaged queue, but no invented one", () => {
    expect(check({ a: 1, b: 2 }, ["a"], ["a"], 1, true)).toBe("");
    expect(check({ a: rejected }, [], ["a"], 1, true)).toBe("conservation/phantom-job");
  });

  it("excuses nothing under a harmless delay", () => {
    expect(check({ a: 1 }, [indeterminate], [], 0)).toBe("conservation/job-lost");
    expect(check({ "a*5000": 1 }, [indeterminate], [], 0)).toBe("conservation/large-job-lost");
  });

  it("rejects duplicates, and jobs that were not accepted", () => {
    expect(check({ a: 1 }, ["a"], ["a"])).toBe("conservation/duplicate-job");
    expect(check({ a: rejected }, ["a"], [])).toBe("conservation/phantom-job");
    expect(check({}, [], ["a"])).toBe("conservation/phantom-job");
  });
});

describe("order", () => {
  it.each<[string, Reply[], string]>([
    ["SET k a,GETSET k b,GETDEL k,DEL k,INCR n", ["OK", "a", "b", 0, 1], ""],
    ["SET k a,GET k,GET k", [indeterminate, null, "a"], ""],
    ["SET k a,GET k", [rejected, "a"], "order/wrong-result"],
    ["SET k a,DEL k", ["OK", 0], "order/delete-repeated"],
    ["DEL k,SET k a,GET k", [0, "OK", null], "order/delete-repeated"],
    ["GET k,SET k a", ["a", "OK"], "order/later-write-seen"],
    ["INCR n,INCR n", [1, 3], "order/wrong-result"],
  ])("checks %s with the replies %j", (commands, replies, expected) => {
    const calls = commands.split(",").map((text, at) => call(text, replies[at] ?? null));
    expect(checksOf(checkSequence(calls.map((one) => ({ ...one, call: one }))))).toBe(expected);
  });

  it("rejects a pipeline with non-monotonic reads", () => {
    const check = (...replies: Reply[]) =>
      checksOf(checkMonotonicReads(replies.map((reply) => call("GET k", reply))));
    expect(check(null, "9*20000", rejected, "10")).toBe("");
    expect(check("10*20000", "9")).toBe("order/reads-go-back");
  });

  it("lets only one transaction replace a watched value", () => {
    const update = (seen: string, exec: Reply) => ({
      read: call("GET k", seen),
      transaction: [call("EXEC", exec)],
    });
    const good = [
      update("a", ["OK"]),
      update("a", null),
      update("a", indeterminate),
      update("b", ["OK"]),
    ];
    expect(checkUpdates("plain", good)).toEqual([]);
    const bad = [...good, update("a", ["OK"])];
    expect(checksOf(checkUpdates("plain", bad))).toBe("order/lost-update-plain");
  });

  it("counts the commands that a client sent before it closed", () => {
    const check = (count: Reply, mustRun: boolean) =>
      checksOf(checkDisconnect([call("INCR n", indeterminate)], call("GET n", count), mustRun));
    expect([check("1", true), check(null, false)]).toEqual(["", ""]);
    expect(check(null, true)).toBe("order/dropped-at-close");
    expect(check("2", false)).toBe("order/repeated-at-close");
  });
});

describe("convergence", () => {
  it("rejects a cached value that the cluster no longer has", () => {
    const cached = { form: "plain", change: "expiry", value: "old", calls: [] };
    const check = (reply: Reply) => checksOf(checkCachedValue(cached, call("GET k", reply)));
    expect(check("old")).toBe("");
    expect(check(null)).toBe("convergence/plain-read-misses-expiry");
  });

  it("rejects data that outlives an acknowledged removal", () => {
    const check = (removed: Reply, exists: number) => {
      const removal = { form: "delete", calls: [call("DEL k", removed)] };
      return checksOf(checkRemoval(removal, call("EXISTS k", exists)));
    };
    expect([check(1, 0), check(indeterminate, 1)]).toEqual(["", ""]);
    expect(check(1, 1)).toBe("convergence/survives-delete");
  });
});

describe("loss", () => {
  const crash = { losesMemory: true };
  it.each<[Reply, string, Pick<Tolerance, "losesMemory">, string]>([
    ["a", "volatile", {}, ""],
    [null, "volatile", {}, "loss/unevictable"],
    [null, "volatile", crash, ""],
    ["b", "volatile", crash, "loss/corrupted"],
    [null, "erased", crash, "loss/durable"],
    [null, "on disk", crash, ""],
    [null, "on disk", {}, "loss/durable"],
  ])("checks the reply %j for an item that is %s, after %j", (reply, state, fault, expected) => {
    const items = [{ write: call("SET k a", "OK"), read: call("GET k", reply) }];
    const storage = { isDurable: state !== "volatile", isOnDisk: () => state === "on disk" };
    expect(checksOf(checkSurvival(items, storage, fault))).toBe(expected);
  });

  it.each<[Reply, boolean, Pick<Tolerance, "revertsJournal">, boolean]>([
    ["a", true, {}, false],
    [null, true, {}, true],
    ["a", true, { revertsJournal: true }, true],
    ["a", false, { revertsJournal: true }, false],
  ])(
    "infers lost writes from the reply %j, durability %j and %j",
    (reply, isDurable, fault, is) => {
      const items = [{ write: call("SET k a", "OK"), read: call("GET k", reply) }];
      expect(hasLostWrites(items, { isDurable, isOnDisk: () => false }, fault)).toBe(is);
    },
  );
});

describe("recovery", () => {
  const calls = [...requests(0, 4000, rejected), ...requests(4000, 10_000, "a")];

  it("requires prompt successes and no queue", () => {
    expect(checkRecovered({ calls, inFlight: [9900] }, 10_000)).toEqual([]);
    const histories = [
      { calls, inFlight: [5000] },
      { calls: [...calls, call("GET k", rejected, 9500)], inFlight: [] },
      { calls: [...calls, call("GET k", "a", 6000, { endedAt: 9500 })], inFlight: [] },
      { calls: [], inFlight: [] },
    ];
    for (const history of histories) {
      expect(checksOf(checkRecovered(history, 10_000))).toBe("recovery/not-recovered");
    }
  });

  it("bounds the errors of a fault", () => {
    const check = (errorsForMs: number, victim: string) =>
      checksOf(checkErrors(calls, { errorsForMs, from: 0, until: 9000, victims: [victim] }));
    expect([check(4000, "n2"), check(2000, "n1")]).toEqual(["", ""]);
    expect(check(2000, "n2")).toBe("recovery/errors-in-jobs");
    expect(check(0, "n1")).toBe("recovery/errors-in-jobs");
  });

  it("requires half of the possible goodput", () => {
    const check = (offeredPerSecond: number, capacityPerSecond: number) =>
      checksOf(checkGoodput({ calls, seconds: 1, offeredPerSecond, capacityPerSecond }));
    expect([check(20, 100), check(100, 20)]).toEqual(["", ""]);
    expect(check(100, 30)).toBe("recovery/goodput");
  });
});

describe("health", () => {
  const check = (calls: Call[], isHealthy: boolean, summary: string) => {
    const sample = { sentAt: 10_000, endedAt: 10_050, isHealthy, summary };
    return checksOf(checkHealth([sample], calls, { cause: /disk/, until: 20_000 }));
  };

  it("must fail and name the cause while requests keep failing", () => {
    const failing = requests(0, 20_000, rejected);
    expect(check(failing, false, "the disk of n1 is full")).toBe("");
    expect(check(failing, false, "2 of 3 shards serve")).toBe("health/cause-not-named");
    expect(check(failing, true, "3 of 3 shards serve")).toBe("health/healthy-while-failing");
  });

  it("may pass while errors have just begun, or have ended", () => {
    expect(check(requests(8000, 20_000, rejected), true, "")).toBe("");
    expect(check(requests(0, 10_000, rejected), true, "")).toBe("");
  });

  it("allows the SDK its reconnect delay, and no more", () => {
    const until = (end: number, protocol: Call["protocol"]) => {
      const calls = requests(0, end, rejected).map((one) => ({ ...one, protocol }));
      return check(calls, true, "");
    };
    expect(until(12_000, "grpc")).toBe("");
    expect(until(13_500, "grpc")).toBe("health/healthy-while-failing");
    expect(until(12_000, "http")).toBe("health/healthy-while-failing");
  });

  it("must not report loading:0 before the data is served", () => {
    const ready = (info: string, reply: Reply) =>
      checksOf(checkReadiness(call("INFO", info), call("EXISTS k", reply)));
    expect([ready("loading:0", 0), ready("loading:1\nasync_loading:0", rejected)]).toEqual([
      "",
      "",
    ]);
    expect(ready("loading:0", rejected)).toBe("health/ready-while-loading");
  });
});

it("allows one more loader only until a merge has ended", () => {
  const check = (loaders: number, endsLoads: boolean, sentAt = 5) => {
    const claims = Array.from({ length: loaders }, (_, at) =>
      call("HOLDFAST.LOAD k", ["MISS", null, `${at}`], sentAt),
    );
    const fill = call("HOLDFAST.FILL k", 0);
    const race = { namespace: "pages", key: "k", claims, change: undefined, fill } as const;
    const fault = { errorsForMs: 0, cause: /node/, from: 0, until: 10, victims: [], endsLoads };
    return checksOf(checkRace(race, call("GET k", null), { ...fault, damaged: new Set() }));
  };
  expect([check(1, false), check(2, true)]).toEqual(["", ""]);
  for (const result of [check(2, false), check(3, true), check(2, true, 11)]) {
    expect(result).toBe("order/stampede");
  }
});
