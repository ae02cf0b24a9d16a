// Exports, previews and applies policies (declarative settings, namespaces and roles). A preview
// runs the real command on a copy of the state, so it reports exactly the changes and errors that
// applying would.

import type { Instant } from "../../base/time.js";
import type { ApplyPolicy } from "../../core/control/commands/command.js";
import { linksAfterPolicy } from "../../core/control/commands/links.js";
import {
  differingSettings,
  discardedNamespaces,
  prunedNamespaces,
} from "../../core/control/commands/policy.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { policyChanges, policyOf } from "../../core/control/state/policy-view.js";
import type { ControlMachine } from "../../driver/raft/control-machine.js";
import { CacheError } from "../../model/cache-error.js";
import type { SettingsChange } from "../../model/cluster-settings.js";
import { deletionRisk, type Risk, settingsRisk } from "../../model/item-loss.js";
import { limits } from "../../model/limits.js";
import { checkNamespaceConfig } from "../../model/namespace-schema.js";
import { type Policy, type PolicyChange, parsePolicy } from "../../model/policy.js";
import { roleVersionError } from "../../model/user.js";
import {
  type AdminChangeOptions,
  type AdminService,
  type AdminServiceOptions,
  type ChangeResult,
  dryRunResult,
  earlierResultOf,
} from "./admin-service.js";
import type { ChangePropagation } from "./change-propagation.js";
import type { ClusterAdmin } from "./cluster-admin.js";
import type { LossCheck } from "./loss-check.js";
import {
  keepAccess,
  keepRiskySettings,
  ownershipWarnings,
  withDefaultSizes,
} from "./policy-safeguards.js";

export type PolicyRequest = {
  readonly policy: Policy;
  readonly prunesNamespaces: boolean;
  readonly prunesUsers: boolean;
  readonly permittedDeletions?: ApplyPolicy["permittedDeletions"];
  readonly acceptLoss?: boolean | undefined;
  /** Accepts any loss, and resets all omitted settings. */
  readonly force: boolean;
  /** Undefined means that the cluster does not authenticate its clients. */
  readonly caller: string | undefined;
};

export type PolicyDiff = {
  readonly changes: readonly PolicyChange[];
  /** Objects that are retained although the policy omits them. */
  readonly warnings: readonly string[];
};

type Plan = PolicyDiff & {
  readonly command: ApplyPolicy;
  /** The cluster settings that change. */
  readonly settings: SettingsChange;
  readonly after: ControlState["namespaces"];
};

type Respond<T> = (result: T | CacheError) => void;

type Parts = {
  readonly admin: Pick<AdminService, "read">;
  readonly cluster: Pick<ClusterAdmin, "prepare">;
  readonly users: Pick<ChangePropagation, "change">;
  readonly machine: Pick<ControlMachine, "policyChangesAt">;
  readonly losses: Pick<LossCheck, "check">;
  readonly hasKeys: NonNullable<AdminServiceOptions["hasKeys"]>;
};

/** The maximum number of problems per error, which must fit into a gRPC trailer. */
const problemsMax = 3;

export class Policies {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  export(deadline: Instant, respond: Respond<Policy>): void {
    this.#read(deadline, respond, (state) => respond(policyOf(state)));
  }

  diff(request: PolicyRequest, deadline: Instant, respond: Respond<PolicyDiff>): void {
    this.#read(deadline, respond, (state) => {
      this.#prepare(request, state, { deadline, dryRun: true }, respond);
    });
  }

  apply(
    request: PolicyRequest,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    const fail = (error: CacheError): void => respond({ ok: false, error });
    this.#read(options.deadline, fail, (state) => {
      const previous = earlierResultOf(state, options.requestId);
      if (previous !== undefined) {
        respond(previous);
        return;
      }
      this.#prepare(request, state, options, (plan) => {
        if (plan instanceof CacheError) fail(plan);
        else this.#parts.users.change(plan.command, options, respond);
      });
    });
  }

  /** The changes that a request has committed at a log index, if this node knows them. */
  committed({ policy, prunesUsers }: PolicyRequest, index: number): PolicyChange[] | undefined {
    // An operator who repeats an administrator's request id must not see users.
    const coversUsers = prunesUsers || (policy.users?.length ?? 0) > 0;
    const changes = this.#parts.machine.policyChangesAt(index);
    return changes?.filter(({ kind }) => coversUsers || kind !== "user");
  }

  /** Unlike status queries, this needs a leader: a stale "no changes" would hide drift. */
  #read(deadline: Instant, fail: Respond<never>, use: (state: ControlState) => void): void {
    this.#parts.admin.read(deadline, (state, { confirmed }) => {
      if (confirmed) use(state);
      else fail(new CacheError("NO_LEADER", "cannot read the policy without a Raft leader"));
    });
  }

  #prepare(
    request: PolicyRequest,
    state: ControlState,
    options: Pick<AdminChangeOptions, "deadline" | "dryRun">,
    respond: Respond<Plan>,
  ): void {
    const grants = request.policy.users?.flatMap((user) => user.grants) ?? [];
    const plan = roleVersionError(grants, state.clusterVersion) ?? planOf(request, state);
    if (plan instanceof CacheError) {
      respond(plan);
      return;
    }
    const { deadline } = options;
    const prepareSettings: Respond<undefined> = (error) => {
      if (error !== undefined) respond(error);
      else
        this.#parts.cluster.prepare(plan.settings, options, (refusal) => respond(refusal ?? plan));
    };
    const acceptLoss = request.force || request.acceptLoss;
    this.#requireEmpty(remappedNames(plan.command, state), deadline, (error) => {
      if (error !== undefined) respond(error);
      else
        this.#parts.losses.check(risksOf(plan, state), { deadline, acceptLoss }, prepareSettings);
    });
  }

  #requireEmpty(names: readonly string[], deadline: Instant, done: Respond<undefined>): void {
    const [name, ...others] = names;
    if (name === undefined) {
      done(undefined);
      return;
    }
    this.#parts.hasKeys(name, deadline, (hasKeys) => {
      const text = "one_slot: cannot change while the namespace has keys; flush it first";
      if (hasKeys === false) this.#requireEmpty(others, deadline, done);
      else
        done(hasKeys === true ? new CacheError("CONFLICT", `namespaces.${name}.${text}`) : hasKeys);
    });
  }
}

/** The namespaces whose keys would belong to other slots. */
function remappedNames(command: ApplyPolicy, { namespaces }: ControlState): string[] {
  return command.namespaces
    .filter(({ name, config }) => namespaces.get(name)?.config.oneSlot === !config.oneSlot)
    .map(({ name }) => name);
}

function risksOf({ command, after }: Plan, { namespaces }: ControlState): Risk[] {
  const pruned = prunedNamespaces(command, namespaces).map(deletionRisk);
  // The result also has the values that the policy does not control, such as those of CONFIG SET.
  const changed = [...namespaces.values()].map((current) => {
    const next = after.get(current.name);
    return next && settingsRisk(current, next.config);
  });
  return [...pruned, ...changed].filter((risk) => risk !== undefined);
}

function planOf(request: PolicyRequest, state: ControlState): Plan | CacheError {
  const { policy, prunesNamespaces, prunesUsers, permittedDeletions } = request;
  const { namespacesMax, usersMax } = limits;
  if ((policy.namespaces?.length ?? 0) > namespacesMax || (policy.users?.length ?? 0) > usersMax) {
    return invalid([`a policy can have at most ${namespacesMax} namespaces and ${usersMax} users`]);
  }
  const { users = [] } = policy;
  const namespaces = withDefaultSizes(policy.namespaces ?? [], state.namespaces);
  const retained = request.force ? undefined : keepRiskySettings(namespaces, state.namespaces);
  const retainedUsers = prunesUsers ? keepAccess(users, state.users, request.caller) : undefined;
  const warnings = [...(retained?.warnings ?? []), ...(retainedUsers?.warnings ?? [])];
  const { problems, ...parsed } = parsePolicy({
    ...policy,
    namespaces: retained?.entries ?? namespaces,
    users: retainedUsers?.entries ?? users,
  });
  // A retained setting may conflict with one that the policy changes.
  if (problems.length > 0) return invalid([...problems, ...warnings]);
  const pruning = { prunesNamespaces, prunesUsers, permittedDeletions, discards: [] };
  const wanted = {
    ...parsed.settings,
    links: linksAfterPolicy(state.settings, parsed.settings.links),
  };
  warnings.push(...ownershipWarnings(parsed, state));
  const declared: ApplyPolicy = { kind: "apply-policy", ...parsed, settings: wanted, ...pruning };
  const discards = discardedNamespaces(declared, state.namespaces).map(({ id }) => id);
  const command = { ...declared, discards };
  const after = dryRunResult(state, command);
  if (after instanceof CacheError) {
    const message = [after.message, ...warnings].slice(0, problemsMax).join("; ");
    return new CacheError(after.code, message);
  }
  // Automatic sizes are known only now.
  const conflicts = [...after.state.namespaces.values()]
    .filter(({ version }) => version > state.appliedIndex)
    .flatMap(({ name, config }) =>
      checkNamespaceConfig(config).map((problem) => `namespaces.${name}.${problem}`),
    );
  if (conflicts.length > 0) return invalid(conflicts);
  const settings = differingSettings(wanted, state.settings);
  const changes = policyChanges(state, after.state);
  return { command, settings, warnings, changes, after: after.state.namespaces };
}

function invalid(problems: readonly string[]): CacheError {
  return new CacheError("INVALID_ARGUMENT", problems.slice(0, problemsMax).join("; "));
}
