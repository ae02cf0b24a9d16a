// Cluster-wide administration: settings, cluster version and backup.

import { blockerText, type UpgradeBlocker } from "../../core/control/leader/upgrade.js";
import { nextSwap, voterSpreadProblem } from "../../core/control/leader/vote-spread.js";
import { quorumCriticalRegion } from "../../core/control/leader/voters.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { NodeDriver } from "../../driver/node.js";
import { encodeBackup } from "../../driver/raft/cluster-backup.js";
import { CacheError } from "../../model/cache-error.js";
import { parseClusterSettings, type SettingsChange } from "../../model/cluster-settings.js";
import type { ClusterVersion } from "../../model/cluster-version.js";
import { liveRegionText, lossRefusal, waivesLoss } from "../../model/item-loss.js";
import {
  type AdminChangeOptions,
  type AdminService,
  type ChangeResult,
  earlierResultOf,
  refusedChange,
} from "./admin-service.js";
import { irreplaceableText } from "./removal-loss.js";
import { VoterPlacementWait } from "./voter-placement-wait.js";

/** The cluster version, as one node sees it. */
export type VersionStatus = {
  readonly version: ClusterVersion;
  /** Undefined if this node's release supports no later version. */
  readonly next: ClusterVersion | undefined;
  /** The obstacles to the next version, one sentence each. If empty, the upgrade is imminent. */
  readonly waitsFor: readonly string[];
};

export class ClusterAdmin {
  readonly #node: NodeDriver;
  readonly #admin: AdminService;
  readonly #voterPlacement: VoterPlacementWait;

  constructor(options: { readonly node: NodeDriver; readonly admin: AdminService }) {
    this.#node = options.node;
    this.#admin = options.admin;
    this.#voterPlacement = new VoterPlacementWait(options.node);
  }

  versionStatus(): VersionStatus {
    const { clusterVersion: version, settings } = this.#node.state;
    const next = this.#node.upgrade.next();
    if (next === undefined) return { version, next: undefined, waitsFor: [] };
    const waitsFor = next.obstacles.map(blockerText);
    if (!settings.autoUpgrade) waitsFor.push("auto_upgrade is off");
    return { version, next: next.version, waitsFor };
  }

  /** Changes settings by name; see model/cluster-settings.ts. */
  set(
    settings: Readonly<Record<string, string>>,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    const parsed = parseClusterSettings(settings);
    if ("problems" in parsed)
      respond(refusedChange("INVALID_ARGUMENT", parsed.problems.join("; ")));
    else {
      this.#requireLost(parsed.change, options, (error) => {
        if (error !== undefined) respond({ ok: false, error });
        else this.change(parsed.change, options, respond);
      });
    }
  }

  /** Declaring a region lost accepts the loss of its data, unless the declaration is false. */
  #requireLost(
    { givenUp = "" }: SettingsChange,
    options: AdminChangeOptions,
    done: (error: CacheError | undefined) => void,
  ): void {
    const { state } = this.#node;
    const isAtRisk =
      givenUp !== "" &&
      givenUp !== state.settings.givenUp &&
      irreplaceableText(state, state.shards) !== "";
    if (!isAtRisk || waivesLoss(options, state)) {
      done(undefined);
      return;
    }
    const { acceptLoss } = options;
    this.#admin.status(({ reports }) => {
      const live = [...reports.keys()].filter((id) => state.nodes.get(id)?.region === givenUp);
      const loss = liveRegionText(givenUp, live.sort());
      done(live.length === 0 ? undefined : lossRefusal(loss, acceptLoss));
    });
  }

  /** Applies settings that have already been validated individually. */
  change(
    change: SettingsChange,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    this.prepare(change, options, (error) => {
      if (error !== undefined) respond({ ok: false, error });
      else this.#admin.change({ kind: "change-settings", change }, options, respond);
    });
  }

  /** Checks that the Raft voters suit the new settings, and moves them to a new home region. */
  prepare(
    change: SettingsChange,
    options: Pick<AdminChangeOptions, "deadline" | "dryRun">,
    done: (error: CacheError | undefined) => void,
  ): void {
    const problem = this.#awaitedJournalProblem(change) ?? this.#voterPlacementProblem(change);
    if (problem !== undefined) {
      done(new CacheError("CONFLICT", problem));
      return;
    }
    const critical = this.#quorumCriticalRegion(change);
    if (critical !== undefined) {
      const text =
        `survive=region needs voters in three regions: losing ${critical} would lose the ` +
        "quorum. Add a voter in another region; it may be a witness, which stores no items";
      done(new CacheError("CONFLICT", text));
      return;
    }
    const { home = "" } = change;
    // ⚑ votes-before-home
    const isImmediate = options.dryRun === true || !this.#movesHome(change);
    if (isImmediate) {
      done(undefined);
      return;
    }
    this.#voterPlacement.awaitPlacement(home, options.deadline, (missing) => {
      if (missing === "") done(undefined);
      else
        done(
          new CacheError(
            "CONFLICT",
            `cannot make ${home} the home region yet: ${missing}; try again`,
          ),
        );
    });
  }

  /** With `journal=off`, a recovery awaits only the live nodes. */
  #awaitedJournalProblem({ journal }: SettingsChange): string | undefined {
    const { settings, shards } = this.#node.state;
    if (journal !== "off" || settings.journal === "off") return undefined;
    if (shards.every(({ recovery }) => recovery === undefined)) return undefined;
    return (
      "journal=off would give up the journals that recovering shards wait for; try again once " +
      "they serve, or accept the loss with `cachectl namespace recover NAME`"
    );
  }

  /** Whether the change moves home without declaring the current home region lost. */
  #movesHome({ home = "", givenUp = "" }: SettingsChange): boolean {
    return home !== "" && home !== this.#node.state.settings.home && givenUp === "";
  }

  /** Why the leader cannot place the voters as the new home region requires. */
  #voterPlacementProblem(change: SettingsChange): string | undefined {
    if (!this.#movesHome(change)) return undefined;
    const { home = "", autoVoters } = change;
    const { nodes, settings } = this.#node.state;
    const voters = this.#node.raftStatus().membership.voters.map(({ id }) => id);
    const problem = voterSpreadProblem(nodes, home, voters);
    if (problem === undefined) return undefined;
    const regions = [...new Set([...nodes.values()].map(({ region }) => region))].sort();
    if (!regions.includes(home)) {
      return `no node is in region "${home}"; known regions: ${regions.join(", ")}`;
    }
    const others = [...nodes.keys()].filter((id) => !voters.includes(id));
    const isAutomatic = autoVoters ?? settings.autoVoters !== false;
    const wanted = { nodes, settings: { ...settings, home } };
    if (isAutomatic && nextSwap(wanted, voters, others) !== undefined) return undefined;
    const fix = isAutomatic
      ? "start nodes or witnesses in regions that lack voters, or remove two voters " +
        "with `cachectl raft remove`"
      : "move voters with `cachectl raft promote` and `raft remove`, or set auto_voters=on";
    return `${problem}, so one failed link could make ${home} unavailable: ${fix}`;
  }

  /** A region whose loss the cluster would not survive, although the new settings promise that. */
  #quorumCriticalRegion(change: SettingsChange): string | undefined {
    const { settings, nodes } = this.#node.state;
    const { home = settings.home, survive = settings.survive, givenUp = "" } = change;
    const isRequested = change.home !== undefined || change.survive !== undefined;
    if (!isRequested || home === "" || survive !== "region" || givenUp !== "") return undefined;
    const voters = this.#node.raftStatus().membership.voters.map(({ id }) => id);
    return quorumCriticalRegion({ nodes }, voters);
  }

  /** Raises the cluster version by one, unless a node does not support the next one. */
  upgrade(
    reason: string,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    const { self, upgrade, state } = this.#node;
    const previous = earlierResultOf(state, options.requestId);
    if (previous !== undefined) {
      respond(previous);
      return;
    }
    const next = upgrade.next();
    if (next === undefined) {
      const newest = `cluster version ${state.clusterVersion} is the newest that ${self} supports`;
      respond(refusedChange("CONFLICT", newest));
      return;
    }
    const blocking = next.obstacles.filter(isBlocking);
    if (blocking.length > 0) {
      const text = blocking.map(blockerText).join(", ");
      respond(refusedChange("CONFLICT", `cannot upgrade to version ${next.version} yet: ${text}`));
      return;
    }
    this.#admin.change({ kind: "raise-version", to: next.version, reason }, options, respond);
  }

  /** The control state as a file. */
  backup(state: ControlState): Uint8Array {
    return encodeBackup(state, this.#node.raftStatus());
  }
}

/** An explicit request overrides a node's preference to hold the version. */
function isBlocking({ why }: UpgradeBlocker): boolean {
  return why !== "held";
}
