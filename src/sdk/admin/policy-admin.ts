// The admin client for policies: the declarative configuration of a cluster.

import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import type { Policy, PolicyChange, PolicyUser } from "../../model/policy.js";
import { checkOptions } from "../unknown-options.js";
import { checkArguments, policySignatures } from "./admin-arguments.js";
import type { AdminCalls } from "./admin-calls.js";
import type { AdminOptions, LossOptions } from "./admin-options.js";
import { type ChangeView, policyChangesOf } from "./admin-view.js";
import { settingStrings } from "./setting-values.js";
import { grantMessage } from "./user-admin.js";

/** Options of `diff` and `apply`. */
export type PolicyOptions = LossOptions & {
  /**
   * Deletes the namespaces and users that the policy's sections do not list, except `default`,
   * automatically created namespaces, `admin`, the caller and the last administrators.
   * Default: false.
   */
  readonly prune?: boolean | undefined;
  /** Implies `acceptLoss`, and resets omitted settings even if that can lose data. */
  readonly force?: boolean | undefined;
  /** A result of `diff`. Rejects with CONFLICT rather than prune anything that it does not show. */
  readonly preview?: readonly PolicyChange[] | undefined;
  /** Called for each setting or user that is retained although the policy omits it. */
  readonly onWarning?: ((message: string) => void) | undefined;
};

/** Available as `client.admin.policy`. Requires `operator` on `*`, or `admin` for users. */
export class PolicyAdmin {
  static {
    checkArguments(PolicyAdmin.prototype, policySignatures);
  }

  readonly #calls: AdminCalls;

  /** @internal Use `client.admin.policy`. */
  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /** Returns the current policy. `users: false` omits that section. */
  async export(options: AdminOptions & { readonly users?: boolean } = {}): Promise<Policy> {
    const includeUsers = options.users ?? true;
    const reply = await this.#calls.callWithRetry(admin.exportPolicy, { includeUsers }, options);
    const namespaces = reply.namespaces.map(({ name, settings }) => {
      return { name: name ?? "", settings: { ...settings } };
    });
    const users = (reply.users as PolicyUser[]).map(({ name, grants }) => {
      return { name, grants: grants.map(({ role, namespaces }) => ({ role, namespaces })) };
    });
    return { cluster: { ...reply.cluster }, namespaces, ...(includeUsers && { users }) };
  }

  /** Returns what {@link apply} would change, or rejects as it would. */
  async diff(policy: Policy, options: PolicyOptions = {}): Promise<readonly PolicyChange[]> {
    const reply = await this.#calls.callWithRetry(
      admin.diffPolicy,
      requestOf(policy, options),
      options,
    );
    for (const warning of reply.warnings) options.onWarning?.(warning);
    return policyChangesOf(reply);
  }

  /** Applies the whole policy as one linearizable change, or nothing. Idempotent. */
  async apply(policy: Policy, options: PolicyOptions = {}): Promise<ChangeView> {
    if (options.onWarning !== undefined) await this.diff(policy, options);
    return this.#calls.submit(admin.applyPolicy, requestOf(policy, options), options);
  }
}

function requestOf(
  { cluster = {}, namespaces, users }: Policy,
  { prune, force, acceptLoss, preview }: PolicyOptions,
): cache.v1.ApplyPolicyRequest.$Properties {
  const deletions = preview?.filter(({ action }) => action === "delete") ?? [];
  const namesOf = (kind: PolicyChange["kind"]): string[] =>
    deletions.filter((one) => one.kind === kind).map(({ name }) => name);
  const permittedDeletions = { namespaces: namesOf("namespace"), users: namesOf("user") };
  return {
    policy: {
      cluster: settingStrings(cluster),
      namespaces: (namespaces ?? []).map((one) => {
        checkOptions("a namespace", one, { name: true, settings: true });
        return { name: one.name, settings: settingStrings(one.settings) };
      }),
      users: (users ?? []).map((one) => {
        checkOptions("a user", one, { name: true, grants: true });
        return { name: one.name, grants: one.grants.map(grantMessage) };
      }),
    },
    pruneNamespaces: prune === true && namespaces !== undefined,
    pruneUsers: prune === true && users !== undefined,
    force: force === true,
    acceptLoss: acceptLoss === true,
    ...(preview && { permittedDeletions }),
  };
}
