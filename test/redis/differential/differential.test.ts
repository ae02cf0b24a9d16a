// Holdfast and Redis 8 get the same generated commands, and must agree on replies and contents.
// DIFFERENTIAL_SEEDS (with commas between them) and DIFFERENTIAL_EPISODES select other runs.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { allItemCommands } from "../../../src/redis/commands/item-commands.js";
import { boundaries } from "./boundaries.js";
import { episodeOf } from "./cases.js";
import { firstDifference, noExemptions } from "./compare.js";
import { documentedDifferences } from "./documented-differences.js";
import { generateEpisode } from "./episodes.js";
import { exemptionsOf } from "./exemptions.js";
import { families, generators } from "./generators.js";
import { regressions } from "./regressions.js";
import { report } from "./report.js";
import { redis8, type Servers, startServers } from "./servers.js";
import { shrink } from "./shrink.js";

function positiveInteger(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new Error(`DIFFERENTIAL_SEEDS and DIFFERENTIAL_EPISODES take positive integers: "${text}"`);
}

const { DIFFERENTIAL_SEEDS: envSeeds, DIFFERENTIAL_EPISODES: envEpisodes } = process.env;
const seeds = (envSeeds ?? "1").split(",").map(positiveInteger);
const episodesPerFamily = positiveInteger(envEpisodes ?? "5");

const listed = Object.entries(documentedDifferences);
const exemptions = exemptionsOf(listed.map(([, difference]) => difference));

it("has a generator for every data command, and for no other", () => {
  expect(Object.keys(generators).sort()).toEqual(allItemCommands.map(({ name }) => name).sort());
});

describe.skipIf(redis8 === undefined)("compared with Redis 8 (see OLD_REDIS_SERVERS)", () => {
  let servers: Servers;
  beforeAll(async () => {
    servers = await startServers();
  });
  afterAll(() => servers[Symbol.asyncDispose]());

  it.each(seeds)("agrees on the generated commands of seed %i", async (seed) => {
    const random = new Random(seed);
    const succeeded = new Set<string>();
    for (let round = 1; round <= episodesPerFamily; round++) {
      for (const family of Object.keys(families)) {
        const episode = generateEpisode(family, random.u32());
        const difference = await firstDifference(servers, episode, exemptions, succeeded);
        if (difference === undefined) continue;
        const smallest = await shrink(servers, { episode, difference }, exemptions);
        const rerun = `DIFFERENTIAL_SEEDS=${seed} DIFFERENTIAL_EPISODES=${round}`;
        expect.fail(`${rerun}, family ${family}\n${report(smallest)}`);
      }
    }
    // A generator that only provokes errors tests nothing. Other runs may miss a command by chance.
    if (envSeeds !== undefined || envEpisodes !== undefined) return;
    expect(Object.keys(generators).filter((name) => !succeeded.has(name.toUpperCase()))).toEqual(
      [],
    );
  });

  it.each(Object.entries({ ...boundaries, ...regressions }))("agrees: %s", async (_name, one) => {
    const episode = episodeOf(one);
    const difference = await firstDifference(servers, episode, noExemptions);
    if (difference !== undefined) expect.fail(report({ episode, difference }));
  });

  it.each(listed)("still differs: %s", async (_name, one) => {
    const difference = await firstDifference(servers, episodeOf(one), noExemptions);
    expect(difference, "the difference is gone: remove it from its list").toBeDefined();
    expect(JSON.stringify(difference?.holdfast)).toMatch(one.holdfast);
  });
});
