// Opens the shutdown checkpoint that a node finds at its start. One that the system refuses to read
// may be intact, so the node retries while it is needed, and never overwrites it (PROTOCOL §12).

import { join } from "node:path";
import { after, earlier, type Instant } from "../../../base/time.js";
import type { NodeDriver } from "../../../driver/node.js";
import { fenceLeases } from "../../../driver/restart.js";
import { maxLeaseDuration } from "../../../model/settings.js";
import { type CheckpointFile, openCheckpoints } from "../../../platform/checkpoint-file.js";
import { DataDirectoryError } from "../../../platform/data-directory-error.js";
import { hasUnservedReplica } from "../unserved-replicas.js";

/** A retry cannot help with these. */
const permissionCodes: readonly unknown[] = ["EACCES", "EPERM"];

export class CurrentCheckpoint {
  readonly #data: string;
  #file: CheckpointFile;
  #isPending: boolean;
  #isOpening = false;
  #waitingSince: Instant | undefined;
  /** When a shard may last have needed the file. */
  #neededAt: Instant | undefined;

  private constructor(data: string, file: CheckpointFile) {
    this.#data = data;
    this.#file = file;
    this.#isPending = file.refusal !== undefined;
  }

  /** @throws {DataDirectoryError} when this process has no permission to read the file */
  static async open(data: string): Promise<CurrentCheckpoint> {
    const file = await openCheckpoints(data);
    const code = file.refusal?.code;
    if (!permissionCodes.includes(code)) return new CurrentCheckpoint(data, file);
    const problem = `cannot read the shutdown checkpoint ${join(data, "copies")}: ${code}`;
    const remedy = `make this user the owner of everything in ${data}`;
    throw new DataDirectoryError("unusable", `${problem}; ${remedy}`, file.refusal);
  }

  get file(): CheckpointFile {
    return this.#file;
  }

  /** Why the node is still trying to read the summary; undefined if it is not. */
  get pending(): string | undefined {
    return this.#isPending ? this.#file.damage : undefined;
  }

  /** Call this regularly while it is pending. It does not wait for the disk, which may hang. */
  retry(node: NodeDriver): void {
    if (!this.#isWorthWaiting(node)) this.#isPending = false;
    else if (!this.#isOpening) void this.#reopen();
  }

  #isWorthWaiting({ leader, voters, state, self, options }: NodeDriver): boolean {
    // Without a leader, a voter could not register anyway. Other nodes may find one only that way.
    if (leader === undefined && voters.votes) return true;
    const now = options.ports.clock.now();
    this.#waitingSince ??= now;
    const { settings } = state;
    if (leader === undefined || hasUnservedReplica(state, self)) this.#neededAt = now;
    // A primary that has crashed counts as serving until it is fenced.
    const provenAt = after(
      this.#neededAt ?? this.#waitingSince,
      fenceLeases * maxLeaseDuration(settings),
    );
    return now < earlier(provenAt, after(this.#waitingSince, settings.returnWaitMs));
  }

  async #reopen(): Promise<void> {
    this.#isOpening = true;
    const file = await openCheckpoints(this.#data).catch(() => this.#file);
    this.#isOpening = false;
    if (!this.#isPending) return;
    this.#file = file;
    this.#isPending = file.refusal !== undefined;
  }
}
