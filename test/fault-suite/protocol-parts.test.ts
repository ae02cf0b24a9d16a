// The parts of the protocol scenario that need no cluster: plans, values, the recording client, and
// the classification of failures.
import { expect, it } from "vitest";
import { failuresOf, failureText } from "../../jepsen-like/command/protocol-failures.js";
import { expectedFailures } from "../../jepsen-like/expected-failures.js";
import type { Check } from "../../jepsen-like/protocols/checkers/finding.js";
import { Client } from "../../jepsen-like/protocols/client.js";
import type { Command, Network } from "../../jepsen-like/protocols/ports.js";
import { respDecoder } from "../../jepsen-like/protocols/resp-decoder.js";
import { abbreviate, expand, sized } from "../../jepsen-like/protocols/values.js";
import {
  faults,
  possibleFaults,
  protocolPlanOf,
} from "../../jepsen-like/scenarios/live/protocols/plan.js";
import { utf8 } from "../../src/base/bytes.js";
import { missesMax, repeatsMax, WitnessTally } from "./witness-tally.js";

it.each([1, 9, -7])("injects every fault once in the seven seeds from %i on", (first) => {
  const plans = Array.from({ length: 7 }, (_, at) => protocolPlanOf(first + at));
  expect(plans.flatMap((plan) => plan.faults).sort()).toEqual(Object.keys(faults).sort());
  expect(protocolPlanOf(first + 7).settings.nodes).toBe(1);
});

it("keeps a seed's settings when one of its faults is repeated alone", () => {
  for (let seed = 1; seed <= 32; seed++) {
    const plan = protocolPlanOf(seed);
    expect(protocolPlanOf(seed, plan.faults.slice(-1)).settings).toEqual(plan.settings);
  }
});

it("abbreviates only intact values", () => {
  const wire = expand(sized("job", 5000));
  expect(wire).toHaveLength(5000);
  expect(abbreviate([wire, "x"])).toEqual(["job*5000", "x"]);
  expect(abbreviate(wire.slice(0, -1))).toBe("job*4999");
  expect(abbreviate(`${wire.slice(0, 99)}!${wire.slice(100)}`)).toHaveLength(5000);
});

it("follows a redirection, and never repeats a command that timed out", async () => {
  const sent: string[] = [];
  const timers = new Set<() => void>();
  const after = (_: number, fire: () => void): (() => void) => {
    timers.add(fire);
    return () => timers.delete(fire);
  };
  const network: Network = {
    nodes: ["n1", "n2"],
    protocols: ["cluster"],
    nodeAt: (address) => address,
    connect: ({ node }, events) => {
      const receive = respDecoder(events);
      const serve = ([name]: Command): void => {
        sent.push(`${node} ${name}`);
        if (name === "SELECT") receive(utf8("+OK\r\n"));
        else if (node === "n1") receive(utf8("-MOVED 1 n2\r\n"));
        else if (name === "GET") receive(utf8(">2\r\n+invalidate\r\n_\r\n$1\r\na\r\n"));
      };
      return { send: (commands) => commands.forEach(serve), close: () => undefined };
    },
  };
  const context = { clock: { now: () => 0, after }, network, nextId: () => 0 };
  const client = new Client(1, context, { protocol: "cluster", node: "n1", namespace: "default" });
  expect(await client.call("GET", "k")).toMatchObject({ node: "n2", reply: "a" });
  const unanswered = client.call("INCR", "n");
  for (const fire of timers) fire();
  expect((await unanswered).reply).toEqual({ error: "CLOSED after a timeout" });
  expect(await client.send([["EXEC"]])).toMatchObject([
    { reply: { error: "UNSENT no connection" } },
  ]);
  expect(sent).toEqual(["n1 SELECT", "n1 GET", "n2 SELECT", "n2 GET", "n2 INCR"]);
});

const round = { seed: 5, fault: "kill", injected: "kill n1", calls: 1, isComplete: true } as const;

it("excuses only missed time bounds on a saturated machine", () => {
  const checks = ["recovery/not-recovered", "recovery/crash", "order/wrong-result"] as const;
  const findings = checks.map((check) => ({ check, message: "", history: [] }));
  const statuses = (wasSaturated: boolean): string[] =>
    failuresOf({ ...round, wasSaturated, findings }).map(({ status }) => status);
  expect(statuses(true)).toEqual(["inconclusive", "new", "new"]);
  expect(statuses(false)).toEqual(["new", "new", "new"]);
});

it("prints the rule, the history and the replay command of a new failure", () => {
  const findings = [
    { check: "conservation/duplicate-job", message: "twice", history: ["LPOP"] },
  ] as const;
  const failures = failuresOf({ ...round, wasSaturated: false, findings });
  expect(failures.flatMap((failure) => failureText(failure).split(/\n */))).toEqual([
    "seed 5 failed by conservation/duplicate-job (new): twice",
    "rule: a job is queued or was delivered, once",
    "fault: kill n1",
    "LPOP",
    "replay: npm run chaos -- --scenario protocols --seed 5 --faults kill",
  ]);
});

it("has a possible witness for every expected failure", () => {
  for (const { witness, faults: allowed } of expectedFailures) {
    const [seed, fault] = witness;
    expect(possibleFaults(seed).filter((one) => allowed?.includes(one) ?? true)).toContain(fault);
  }
});

/** The tally after rounds with these failed checks, for an entry that expects `loss/known`. */
function tallyOf(rounds: readonly (readonly Check[])[]): WitnessTally {
  const tally = new WitnessTally([{ bug: "known", checks: /known/, witness: [5, "kill"] }]);
  for (const checks of rounds) {
    const findings = checks.map((check) => ({ check, message: "", history: [] }));
    tally.add("kill", failuresOf({ ...round, wasSaturated: false, findings }));
  }
  return tally;
}

it("reports an expected failure as fixed only after many rounds without it", () => {
  const clean: Check[][] = Array(missesMax - 1).fill([]);
  expect(tallyOf(clean).undecided()).toEqual(["kill"]);
  expect(tallyOf([...clean, ["loss/known"], []]).problems()).toEqual([]);
  expect(tallyOf([["loss/known"], []]).undecided()).toEqual([]);
  expect(tallyOf([...clean, []]).problems()).toEqual([expect.stringContaining("no longer occurs")]);
});

it("reports a new failure only if it recurs and does not depend on speed", () => {
  const bad: Check[][] = Array(repeatsMax).fill(["order/wrong-result", "recovery/goodput"]);
  expect(tallyOf(bad).problems()).toEqual([expect.stringContaining("order/wrong-result")]);
  expect(tallyOf([...bad.slice(1), [], ...bad.slice(1)]).problems()).toEqual([]);
});
