// `cachectl` with an invalid command line, and without a cluster.
import { describe, expect, it } from "vitest";
import { cachectl, cachectlJson } from "./run-cachectl.js";

const unreachable = ["--endpoints", "127.0.0.1:1"];

describe("an invalid command line", () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ["nod list", /^cachectl: unknown command 'nod' \(did you mean node\?\)\n$/],
    ["node lst", /^cachectl: unknown command 'lst' \(did you mean list\?\)\n$/],
    ["rm k", /^cachectl: unknown command `cachectl rm`; try `cachectl delete`\n$/],
    ["incr k", /^cachectl: unknown command `cachectl incr`; try .*use the SDK's `increment`/],
    ["node ls", /^cachectl: unknown command 'ls'/],
    ["get", /^cachectl: missing required argument 'key'\n$/],
    ["get a b", /^cachectl: too many arguments: usage: cachectl get/],
    [
      "status --endpoint x:1",
      /^cachectl: unknown option '--endpoint' \(did you mean --endpoints\?\)/,
    ],
    ["status --endpoints localhost", /"localhost" is not host:port\.\n$/],
    ["status --endpoints a:1,b:99999", /"b:99999" is not host:port\.\n$/],
    ["status -o xml", /'xml' is invalid\. Expected one of table, json, yaml\.\n$/],
    ["status --timeout soon", /Expected a positive duration/],
    ["status --timeout 0", /Expected a positive duration/],
    ["status --namespace x", /^cachectl: --namespace has no effect on `cachectl status`\n$/],
    ["set k v --ttl -5", /'-5' is invalid\. Expected a positive duration/],
    ["set k v --if-absent --if-present", /specify only one of --if-absent/],
    ["set k v --ttl 5s --no-ttl", /--ttl cannot be combined with --no-ttl/],
    ["set k v --no-ttl --ttl 5s", /--ttl cannot be combined with --no-ttl/],
    ["set k v --write-concern maybe", /one of async, coherent, insync/],
    ["get caf\ufffd", /^cachectl: argument "caf\ufffd" is not UTF-8/],
    ["ttl k -5", /invalid TTL "-5": expected a duration/],
    ["shard show -- -1", /invalid shard ID "-1"/],
    ["namespace create a/b", /namespace name "a\/b" is not/],
    ["namespace create x evction=lru", /unknown field "evction" \(did you mean eviction\?\)/],
    ["namespace create x eviction=best", /eviction: "best" is unknown; use lru, lfu/],
    ["namespace create x max_bytes=-1", /max_bytes: "-1" is not a whole number from 1024/],
    ["namespace create x ttl_default=-5s", /ttl_default: "-5s" is not/],
    ["namespace create x lru", /"lru" is not of the form field=value/],
    ["namespace set x", /missing required argument 'field=value'/],
    ["replay /no/such/file", /no such file/],
    ["replay package.json -n a --items 5", /--items requires --create/],
    ["bench --reads 2", /Expected a number from 0 to 1/],
    ["bench --seconds 0", /positive number of seconds/],
    ["bench --concurrency many", /integer from 1/],
  ];

  it.each(cases)("`%s` gets one line on stderr and exit code 2", async (line, message) => {
    const { code, out, err } = await cachectl(line.split(" "));
    expect(err).toMatch(message);
    expect(err.split("\n")).toHaveLength(2);
    expect([code, out]).toEqual([2, ""]);
  });

  it("distinguishes a key containing U+FFFD from invalid UTF-8", async () => {
    const run = (key: Buffer) => {
      const commandLine = Buffer.concat([Buffer.from("node\0cachectl\0get\0"), key, Buffer.of(0)]);
      return cachectl(["get", key.toString(), ...unreachable], {
        commandLine: Buffer.concat([commandLine, Buffer.from(`${unreachable.join("\0")}\0`)]),
      });
    };
    const { code, err } = await run(Buffer.from("caf\xe9", "latin1"));
    expect([code, err]).toEqual([2, expect.stringContaining('"caf\ufffd" is not UTF-8')]);
    expect((await run(Buffer.from("caf\ufffd"))).code).toBe(1);
  });

  it("prints a single JSON error in JSON mode", async () => {
    const { code, json } = await cachectlJson(["get"]);
    expect(code).toBe(2);
    expect(json).toEqual({
      error: { code: "USAGE", outcome: "refused", message: "missing required argument 'key'" },
    });
  });

  it.each([[], ["namespace"], ["shard"]])(
    "prints a JSON error for a missing subcommand: %j",
    async (...args) => {
      const { code, json } = await cachectlJson(args);
      expect(code).toBe(2);
      expect(json).toMatchObject({ error: { code: "USAGE", message: "missing command" } });
    },
  );
});

describe("help", () => {
  it("goes to stdout with exit code 0 on request", async () => {
    for (const args of [["--help"], ["help"], ["namespace", "create", "--help"]]) {
      const { code, out, err } = await cachectl(args);
      expect([code, err]).toEqual([0, ""]);
      expect(out).toMatch(/^Usage: cachectl/);
    }
    expect((await cachectl(["get", "--help"])).out).toContain("--endpoints");
  });

  it("goes to stderr with exit code 2 when the subcommand is missing", async () => {
    for (const args of [[], ["namespace"], ["raft"]]) {
      const { code, out, err } = await cachectl(args);
      expect([code, out]).toEqual([2, ""]);
      expect(err).toMatch(/Usage: cachectl/);
    }
  });
});

describe("an unreachable cluster", () => {
  it.each([["status"], ["get k"], ["set k v"], ["namespace list"], ["raft status"]])(
    "fails `%s` with exit code 1 and the reason",
    async (line) => {
      const { code, out, err } = await cachectl([...unreachable, ...line.split(" ")]);
      expect([code, out]).toEqual([1, ""]);
      expect(err).toMatch(/127\.0\.0\.1:1/);
    },
  );
});
