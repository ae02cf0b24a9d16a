// Compares random keys of both sides of a live migration, and has the differences repaired.

import { displayKey } from "../../base/display-key.js";
import { isUnfinishedCopy } from "../../redis/rdb/unfinished-copy.js";
import { compareKey } from "./comparison.js";
import { bytesOf } from "./connection.js";
import type { Copier } from "./copier.js";
import type { ServerPair } from "./redis-server.js";
import type { SourceGuard } from "./source-guard.js";
import { isMissing } from "./verification.js";

export type SampledCopy = ServerPair & {
  readonly copier: Copier;
  readonly guard: SourceGuard | undefined;
  /** Whether `to` may drop a key by itself, so that a missing one is no difference. */
  readonly mayDropKeys: boolean;
};

const keysPerSide = 5;
const examplesMax = 5;

export class Sampler {
  readonly stats = { compared: 0, different: 0, differentKeys: [] as string[] };

  async compareSome(copy: SampledCopy): Promise<void> {
    const { from, to, copier, guard } = copy;
    for (let round = 0; round < keysPerSide; round++) {
      // ⚑ both-sides-are-sampled
      for (const side of [from, to]) {
        if (!copier.isComplete || copier.trackingError !== undefined) return;
        const keys = (await side.callAll("RANDOMKEY")).filter((one) => one !== null);
        if (keys.length === 0) continue;
        const key = bytesOf(keys[Math.floor(Math.random() * keys.length)]);
        if (!isUnfinishedCopy(key) && !guard?.isStopped(key)) await this.#compare(copy, key);
      }
    }
  }

  async #compare(copy: SampledCopy, key: Uint8Array): Promise<void> {
    const { copier } = copy;
    const { stats } = this;
    const different = await copier.findUnchanged([key], async () => {
      const isMatch = await compareKey(copy, key);
      if (isMatch === true) stats.compared++;
      return isMatch === undefined ? isOneSided(copy, key) : !isMatch;
    });
    if (different.length === 0 || !copier.isComplete || copier.isStopped) return;
    stats.compared++;
    stats.different++;
    stats.differentKeys = [...stats.differentKeys, displayKey(key)].slice(-examplesMax);
    copier.onKeyChanged(key);
  }
}

/** Whether only one side has a key, although both or neither should. */
async function isOneSided(copy: SampledCopy, key: Uint8Array): Promise<boolean> {
  const { from, to, copier, guard, mayDropKeys } = copy;
  if (await isMissing({ from: to, to: from }, key)) {
    await guard?.catchUp();
    return copier.isSurplus(key);
  }
  return !mayDropKeys && isMissing(copy, key);
}
