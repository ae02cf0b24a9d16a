// `npm run demo:queries`: runs a private PostgreSQL instance, a cluster, a worker and an
// application. Checks that readers never get invalidated results and that caching does not change
// the ORMs' results. Measures the share of queries that reach the database, and the speedup of the
// others.

import { parseArgs } from "node:util";
import { noPostgresMessage, postgresBinDir } from "../../workers/origin/own-postgres.js";
import { exitCodes, verdictOf } from "../verdict.js";
import { compareOrms } from "./orms.js";
import { checkStaleness, databaseShare, delayP99, p50Ratio } from "./readers.js";
import { Shop } from "./shop.js";
import { measureTenants, tenantTables } from "./tenants.js";

const shareMax = 0.02;
const ratioMax = 0.2;
const delayMsMax = 50;
const ratioTurns = 500;

async function main(): Promise<void> {
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => process.exit(signal === "SIGINT" ? 130 : 143));
  }
  const { values } = parseArgs({
    options: {
      json: { type: "boolean", default: false },
      reads: { type: "string", default: "100000" },
      seconds: { type: "string", default: "10" },
      samples: { type: "string", default: "200" },
      lease: { type: "string" },
      "base-port": { type: "string", default: "9851" },
    },
  });
  if (postgresBinDir() === undefined) {
    process.stderr.write(`demo:queries: ${noPostgresMessage}\n`);
    process.exit(exitCodes.skipped);
  }
  const leaseMs = values.lease === undefined ? undefined : Number(values.lease);
  await using shop = await Shop.start(Number(values["base-port"]), leaseMs, tenantTables);
  const { reads, wrong } = await checkStaleness(shop, Number(values.reads));
  const delayMsP99 = await delayP99(shop, Number(values.samples));
  await shop.restartApplication();
  const share = await databaseShare(shop, Number(values.seconds));
  const ratio = await p50Ratio(shop, ratioTurns);
  const tenants = await measureTenants(shop, Number(values.seconds));
  const { client, addresses } = shop.cluster;
  const orms = await compareOrms(shop.postgres, client, addresses);
  const isCorrect = wrong === 0 && Object.values(orms).every(Boolean);
  const isMet =
    delayMsP99 <= delayMsMax &&
    share <= shareMax &&
    ratio <= ratioMax &&
    tenants.hitRatioAt20 >= 0.75 &&
    tenants.p50RatioAt20 <= 0.6 &&
    tenants.p50RatioAt200 <= 1.2 &&
    tenants.unreadTableCpuPct <= 5 &&
    tenants.writeExtraMs <= 10 &&
    tenants.unreadWriteRatio <= 1.3;
  const result = { wrong, reads, databaseShare: share, p50Ratio: ratio, delayMsP99, orms, tenants };
  const { code, text } = verdictOf({ isCorrect, meetsTargets: isMet });
  process.stdout.write(values.json ? `${JSON.stringify(result)}\n` : text);
  process.exitCode = code;
}

main().then(
  () => process.exit(),
  (error: unknown) => {
    process.stderr.write(`demo:queries: ${error instanceof Error ? error.stack : String(error)}\n`);
    process.exit(exitCodes.incorrect);
  },
);
