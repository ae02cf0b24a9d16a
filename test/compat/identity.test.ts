// No data directory of a release is mistaken for a damaged one, and flags change none of them.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { decideStart } from "../../src/driver/raft/start-decision.js";
import { nodeId } from "../../src/model/ids.js";
import { formatStore, openLogStore } from "../../src/platform/level-log-store.js";
import { archives } from "./releases.js";
import { unpack } from "./stores.js";

const cases = archives.map(
  ({ name, release, path }) => [name, release.clusterVersion, path] as const,
);

it.each(cases)("%s of data format %i starts as it was", async (name, version, path) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-identity-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  unpack(readFileSync(path), folder);
  const read = async (node: string) => {
    const opened = await openLogStore(join(folder, node));
    await opened.close();
    return opened;
  };
  const ids = ["n1", "n2", "n3"].map(nodeId);
  const voters = await Promise.all(
    ids.map(async (id) => ({ id, storeId: await formatStore(join(folder, id)) })),
  );
  // The first release did not store its initial voters.
  const others = version === 1 ? [] : [{}, { founders: ids }, { join: [] }];
  for (const id of ids) {
    const directory = await read(id);
    for (const given of [{ voters }, ...others]) {
      const flags = { id, voters: [], founders: [], ...given };
      const expected = { kind: "member", warnings: [], stored: { bootstrap: { voters } } };
      expect(decideStart(directory, flags)).toMatchObject(expected);
      expect(() => decideStart(directory, { ...flags, id: nodeId("other") })).toThrow(id);
    }
  }
  if (name !== "stores.br") return;
  const flags = { id: nodeId("n1"), voters: [], founders: [], join: [] };
  const { kind, warnings } = decideStart(await read("recovered"), flags);
  // The first release's cluster IDs do not show a recovery.
  expect([kind, warnings]).toEqual([version === 1 ? "member" : "recovered", []]);
});
