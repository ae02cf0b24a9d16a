// A node's flags and configuration file: how they combine, and the one-line error for each mistake.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { helpText, parseFlags, UsageError } from "../../../src/server/config/flags.js";
import {
  type NodeConfig,
  nodeFlags,
  readNodeConfig,
} from "../../../src/server/config/node-config.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-config-"));
afterAll(() => rmSync(folder, { recursive: true }));

const store = "0123456789abcdef0123456789abcdef";

function read(args: string): NodeConfig {
  return readNodeConfig(parseFlags(args.split(" "), nodeFlags), folder);
}

function file(content: unknown): string {
  const isRaw = typeof content === "string" || content instanceof Uint8Array;
  writeFileSync(join(folder, "config.json"), isRaw ? content : JSON.stringify(content));
  return "--config config.json";
}

function usageErrorOf(work: () => unknown): string {
  try {
    work();
  } catch (error) {
    expect(error).toBeInstanceOf(UsageError);
    const { message } = error as Error;
    expect(message).not.toContain("\n");
    return message;
  }
  throw new Error("accepted");
}

it("gives a new cluster of five nodes more shards than one of four", () => {
  const shardsOf = (nodes: number) => read(`--id n1 --data d --nodes ${nodes}`)?.shards;
  expect([4, 5].map(shardsOf)).toEqual([16, 64]);
});

it("fills in defaults", () => {
  expect(read("--id n1 --data d")).toMatchObject({
    id: "n1",
    data: join(folder, "d"),
    listen: "127.0.0.1:7401",
    advertise: "127.0.0.1:7401",
    http: "127.0.0.1:7501",
    voters: [],
    join: undefined,
    rejoins: false,
    memoryBytes: 1024 ** 3,
    leaseMs: 1000,
    region: "local",
    zone: "n1",
    shards: 16,
    nodes: 1,
    log: undefined,
  });
});

it("reads a file from any folder, and lets flags override it", () => {
  const voters = [{ id: "n1", storeId: store, address: "127.0.0.1:9401" }];
  const content = { id: "n1", data: "d", memory: 33_554_432, voters, peers: { n2: "127.0.0.1:9" } };
  const config = read(`${file({ ...content, leaseMs: 500 })} --memory 64mb --zone=a`);
  expect(config).toMatchObject({ memoryBytes: 64 * 1024 ** 2, zone: "a", leaseMs: 500, voters });
  expect(config.data).toBe(join(folder, "d"));
  expect([...config.peers]).toEqual([["n2", "127.0.0.1:9"]]);
});

it("takes its advertised address from --voters when bound to all interfaces", () => {
  const voters = "n1@[fd00:9::1]:7401,n2@[fd00:9::2]:7401";
  const wildcard = "--insecure --listen [::]:7401 --voters";
  expect(read(`--id n2 --data d ${wildcard} ${voters}`).advertise).toBe("[fd00:9::2]:7401");
  const named = `--listen 127.0.0.1:7402 --voters ${voters}`;
  expect(read(`--id n2 --data d ${named}`).advertise).toBe("127.0.0.1:7402");
});

it("substitutes environment variables and rejects unset ones", () => {
  const zone = `$${"{TEST_ZONE}"}`;
  process.env["TEST_ZONE"] = "rack-7";
  expect(read(`--id n1 --data d ${file({ zone })}`).zone).toBe("rack-7");
  delete process.env["TEST_ZONE"];
  const unsetError = usageErrorOf(() => read(`--id n1 --data d ${file({ zone })}`));
  expect(unsetError).toMatch(
    /config.json needs TEST_ZONE, but that environment variable is unset or empty/,
  );
  const unexpandedError = usageErrorOf(() => read("--id n1 --data d --zone $(ZONE)"));
  expect(unexpandedError).toBe('--zone is "$(ZONE)", but the variable $(ZONE) was not expanded');
});

it("reads the number of processes from the file, too", () => {
  expect(read(`--id n1 --data d ${file({ processes: 4 })}`).processes).toBe("4");
  expect(read(`--id n1 --data d ${file({ processes: "auto" })}`).processes).toBe("auto");
  expect(read(`--id n1 --data d --processes 2 ${file({ processes: 4 })}`).processes).toBe("2");
});

it("reads voters and peers from flags", () => {
  const config = read(`--id n2 --data d --voters n1=${store}@h:1,n2=${store}@h:2 --peers n1=p:3`);
  expect(config.voters.map((voter) => voter.address)).toEqual(["h:1", "h:2"]);
  expect(config.nodes).toBe(2);
  expect(config.peers.get("n1" as NodeConfig["id"])).toBe("p:3");
});

it("reads voters by name alone, from the flag and from a file", () => {
  const founders = [
    { id: "n1", address: "a:1" },
    { id: "n2", address: "b:2" },
  ];
  const config = read("--id n2 --data d --voters n1@a:1,n2@b:2");
  expect(config).toMatchObject({ voters: [], founders, nodes: 2 });
  const voters = founders;
  expect(read(`--id n2 --data d ${file({ voters })}`)).toMatchObject({ voters: [], founders });
  expect(read("--id n4 --data d --join a:1,b:2").join).toBe("a:1,b:2");
});

it("lets --join override the voters of a file, but not those of a flag", () => {
  const voters = [
    { id: "n1", address: "a:1" },
    { id: "n2", address: "b:2" },
  ];
  const shared = file({ voters, listen: "0.0.0.0:2", insecureListen: true });
  const joining = { founders: [], join: "a:1", advertise: "b:2" };
  expect(read(`--id n2 --data d ${shared} --join a:1`)).toMatchObject(joining);
  const both = () => read("--id n2 --data d --voters n1@a:1 --join a:1");
  expect(usageErrorOf(both)).toContain("omit the voters");
});

describe("configuration file variants", () => {
  const text = '{\r\n  "id": "n1",\r\n  "data": "d",\r\n  "zone": " zürich "\r\n}\r\n';
  const forms: [name: string, content: string | Uint8Array][] = [
    ["plain", text],
    ["with a byte-order mark", `\ufeff${text}`],
    ["with CR line endings", text.replaceAll("\r\n", "\r")],
  ];
  it.each(forms)("%s", (_name, content) => {
    expect(read(file(content))).toMatchObject({ id: "n1", zone: "zürich" });
  });

  it.each(["\ufeff", ""])("in UTF-16 with the mark %j is refused", (mark) => {
    const content = Buffer.from(`${mark}{ "id": "n1", "data": "d" }`, "utf16le");
    expect(usageErrorOf(() => read(file(content)))).toContain("not in UTF-8");
  });

  it("with other programs' size formats and quoted numbers", () => {
    const base = { id: "n1", data: "d", shards: "16" };
    for (const memory of ["64mb", "64MiB", "64Mi", " 64 MB ", 67_108_864]) {
      expect(read(file({ ...base, memory }))).toMatchObject({ memoryBytes: 2 ** 26, shards: 16 });
    }
  });
});

it("advertises a reachable address when bound to all interfaces", () => {
  const config = read("--id n1 --data d --listen 0.0.0.0:7401 --insecure-listen --http none");
  expect(config.advertise).toMatch(/^(?!0\.0\.0\.0)[^:]+:7401$/);
});

describe("a one-line error for", () => {
  const base = "--id n1 --data d";
  const cases: [words: string, text: RegExp][] = [
    ["--data d", /node ID is required: --id/],
    ["--id n1", /data directory is required: --data/],
    ["--id N_1 --data d", /--id "N_1" is not/],
    [`${base} --oops 1`, /unknown option '--oops'; see --help/],
    [`${base} --memroy 1gb`, /Did you mean --memory/],
    [`${base} --token=kiwi`, /^unknown option '--token'; see --help$/],
    [`${base} --id n2`, /--id is given twice/],
    [`${base} --zone`, /'--zone <NAME>' argument missing/],
    [`${base} --zone --id`, /--zone requires a value/],
    [`${base} loose`, /unexpected argument "loose"/],
    [`${base} --format=yes`, /--format takes no value/],
    [`${base} --listen 7401`, /--listen is "7401"; it must be host:port/],
    [`${base} --listen 127.0.0.1:99999`, /host:port/],
    [`${base} --listen 0.0.0.0:7401`, /has no authentication.*--tls-cert.*--insecure/],
    [`${base} --http 10.0.0.1:80`, /has no authentication/],
    [`${base} --memory much`, /--memory is "much"; it must be a size/],
    [`${base} --memory 1mb`, /is "1mb"; it must be a size of at least 16mb/],
    [`${base} --advertise 0.0.0.0:7401`, /--advertise is "0.0.0.0:7401", a wildcard address/],
    [`${base} --advertise [::]:7401`, /a wildcard address; give the address/],
    [`${base} --advertise n1:0`, /--advertise is "n1:0"; it needs a port/],
    [`${base} --lease-ms 5`, /--lease-ms is "5"; it must be from 200 to 60000/],
    [`${base} --shards 0`, /--shards is "0"; it must be an integer from 1 to 16384/],
    [`${base} --peers n2`, /--peers: n2 is ""; it must be host:port/],
    [`${base} --voters n1=short@h:1`, /--voters: .*id=storeId@host:port/],
    [`${base} --voters n1@a:1,n2=${store}@b:2`, /give a store ID for every voter, or for none/],
    [`${base} --voters n1@a:1,n1@b:2`, /--voters: n1 is listed twice/],
    [`${base} --voters n1@0.0.0.0:1`, /n1 is "0.0.0.0:1", a wildcard address/],
    ["--config missing.json", /cannot read .*missing.json: ENOENT/],
  ];
  it.each(cases)("%s", (args, text) => {
    expect(usageErrorOf(() => read(args))).toMatch(text);
  });

  const files: [name: string, content: unknown, text: RegExp][] = [
    ["text that is not JSON", "{", /cannot read .*config.json/],
    ["a list", [], /config.json must contain a JSON object/],
    ["an unknown field", { idd: "n1" }, /unknown field "idd"; valid fields are id, data/],
    ["a number for a string", { id: 1 }, /config.json: id must be a string/],
    ["text for a number", { leaseMs: "x" }, /config.json: leaseMs must be a number/],
    ["peers that are a list", { peers: [] }, /peers must be an object of id: address/],
    [
      "a name given twice",
      '{"id":"n1",\n"zone":"a",\n"zone":"b"}',
      /"zone" is given twice, in lines 2 and 3/,
    ],
    [
      "a peer given twice",
      '{"peers":{"n1":"h:1","n1":"h:2"}}',
      /"n1" is given twice, in lines 1 and 1/,
    ],
    ["an empty zone", { id: "n1", data: "d", zone: "" }, /zone is empty; give a value or omit it/],
    ["an empty directory", { id: "n1", data: " " }, /data is empty; give a value/],
    ["nothing", "\n", /cannot read .*config.json: it is empty/],
    ["a trailing comma", '{"id": "n1",\n}', /it is not valid JSON; line 2 has an unexpected }/],
    ["its end missing", '{"id": "n1"\n', /it is not valid JSON; unexpected end of file/],
    [
      "text of another encoding",
      Buffer.from('{"zone":"z\xfcrich"}', "latin1"),
      /it is not in UTF-8/,
    ],
    ["voters without stores", { id: "n1", data: "d", voters: [{ id: "n1" }] }, /voters: "n1=undef/],
  ];
  it.each(files)("a file with %s", (_name, content, text) => {
    expect(usageErrorOf(() => read(file(content)))).toMatch(text);
  });
});

it("listens on the configured addresses", () => {
  const config = read("--id n1 --data d --listen 0.0.0.0:7401 --insecure-listen --http none");
  expect(config).toMatchObject({ listen: "0.0.0.0:7401", http: "", insecureListen: true });
});

it("explains every flag", () => {
  const text = helpText("", "summary", nodeFlags);
  for (const name of Object.keys(nodeFlags)) expect(text).toContain(`--${name}`);
});
