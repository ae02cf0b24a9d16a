// The control plane's formats: log entries, results sent back to the proposer, and the state as a
// snapshot. Each begins with its format number.

import { DecodeError } from "../../base/binary.js";
import type { ClusterVersion } from "../../model/cluster-version.js";
import { VersionedFormat } from "../../model/versioned-format.js";
import {
  commandResult,
  type LoggedCommand,
  loggedCommand,
  versionToWrite,
} from "./commands/command.js";
import { type ControlState, storedState } from "./state/control-state.js";
import { inProgressOf } from "./state/operation.js";

// For commands and states the number is the cluster version: see `versionNeeded`.
const commandFormat = new VersionedFormat("a command", 1, loggedCommand);
export const resultFormat = new VersionedFormat("a result", 1, commandResult);
const stateFormat = new VersionedFormat("a control state", 1, storedState);

/** The cluster version needed to read an entry's data or a snapshot's state. */
export function versionNeeded(bytes: Uint8Array): ClusterVersion {
  return bytes[0] ?? 1;
}

/**
 * Encodes the data of a log entry.
 * @param version the cluster version at the end of the log
 */
export function encodeLoggedCommand(logged: LoggedCommand, version: ClusterVersion): Uint8Array {
  return commandFormat.encode(logged, versionToWrite(logged.command, version));
}

/** @throws {DecodeError} when the bytes are not a valid logged command */
export function decodeLoggedCommand(bytes: Uint8Array): LoggedCommand {
  return commandFormat.decode(bytes);
}

/** Encodes the state as a snapshot in the cluster's version. Equal states give equal bytes. */
export function encodeControlState(state: ControlState): Uint8Array {
  return stateFormat.encode(state, state.clusterVersion);
}

/** @throws {DecodeError} when the bytes are not a valid control state */
export function decodeControlState(bytes: Uint8Array): ControlState {
  const stored = stateFormat.decode(bytes);
  for (const [at, shard] of stored.shards.entries()) {
    if (shard.id !== at) throw new DecodeError(`expected shard ${at}, found ${shard.id}`);
  }
  const inProgress = inProgressOf(stored.operations);
  return { clusterVersion: versionNeeded(bytes), ...stored, inProgress };
}
