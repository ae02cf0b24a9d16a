// Replays the Raft log of a data directory without starting its node.
import type { ControlState } from "../../src/core/control/state/control-state.js";
import { recover } from "../../src/core/raft/recovery.js";
import { ControlMachine } from "../../src/driver/raft/control-machine.js";
import { logIndex } from "../../src/model/ids.js";
import { openLogStore } from "../../src/platform/level-log-store.js";

/** The control state that a store holds, up to an index. */
export async function stateIn(
  directory: string,
  through = Number.POSITIVE_INFINITY,
): Promise<ControlState> {
  const opened = await openLogStore(directory);
  await opened.close();
  const recovered = recover(opened.stored, { voters: [], learners: [] });
  if (!recovered.ok) throw new Error(recovered.detail);
  const { snapshot, entries } = recovered.stored;
  const machine = new ControlMachine((index, reason) => {
    throw new Error(`entry ${index}: ${reason}`);
  });
  if (snapshot !== undefined) machine.restore(snapshot.state, snapshot.meta.lastIndex);
  const first = snapshot?.meta.lastIndex ?? logIndex(0);
  machine.apply(entries.filter(({ index }) => index > first && index <= through));
  return machine.state;
}
