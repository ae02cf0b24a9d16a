// Reduces an episode with a difference to the few commands that cause it.
import { type Difference, type Exemptions, firstDifference } from "./compare.js";
import type { Episode, Step } from "./episodes.js";
import type { Servers } from "./servers.js";

const attemptsMax = 300;

export type Failure = { readonly episode: Episode; readonly difference: Difference };

export async function shrink(
  servers: Servers,
  failure: Failure,
  exemptions: Exemptions,
): Promise<Failure> {
  let smallest = failure;
  let attempts = 0;
  const stillFails = async (steps: readonly Step[]): Promise<boolean> => {
    if (attempts++ >= attemptsMax) return false;
    const episode = { ...smallest.episode, steps };
    const difference = await firstDifference(servers, episode, exemptions);
    if (difference !== undefined) smallest = { episode, difference };
    return difference !== undefined;
  };
  const removeSteps = async (): Promise<void> => {
    for (let size = Math.ceil(smallest.episode.steps.length / 2); size >= 1; size >>= 1) {
      for (let end = smallest.episode.steps.length; end > 0; end -= size) {
        await stillFails(smallest.episode.steps.filter((_, at) => at < end - size || at >= end));
      }
    }
  };
  await removeSteps();
  const split = smallest.episode.steps.flatMap(({ mode, commands }) =>
    commands.map((command) => ({ mode, commands: [command] })),
  );
  if (await stillFails(split)) await removeSteps();
  await stillFails(smallest.episode.steps.map((step) => ({ ...step, mode: "direct" })));
  return smallest;
}
