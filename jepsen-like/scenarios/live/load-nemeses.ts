// Faults (nemeses) for real clusters that only change the workload.

import type { Nemesis, NemesisContext, Outcome, RegisterContext } from "./nemesis.js";

export const loadNemeses = {
  "hot-key": async (context) => {
    const { whom, end } = context.workload.heat(context.random);
    return installed(context, whom, end);
  },
  "memory-pressure": async (context) =>
    installed(context, "large values", context.workload.press()),
} as const satisfies Record<string, Nemesis<RegisterContext>>;

function installed({ leaseMs }: NemesisContext, whom: string, end: () => void): Outcome {
  const undo = async (): Promise<void> => end();
  return { kind: "installed", whom, victims: [], lastsMs: 4 * leaseMs, undo };
}
