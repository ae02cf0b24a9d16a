// AdminService handlers for cluster settings, cluster version upgrades and backups.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { ControlState } from "../../../core/control/state/control-state.js";
import type { cache } from "../../../gen/messages.js";
import { assertValid, countProblem } from "../../../model/argument-check.js";
import { invalid } from "../../../model/cache-error.js";
import { linksMax } from "../../../model/links.js";
import { configuredLease, linksOf } from "../../../model/settings.js";
import {
  isRegisteredKind,
  registeredJobsMax,
  registeredKinds,
} from "../../../model/worker-jobs.js";
import type { AdminService } from "../../../service/admin/admin-service.js";
import type { ClusterAdmin, VersionStatus } from "../../../service/admin/cluster-admin.js";
import { linkName } from "../link-handlers.js";
import { checkRange } from "../request-fields.js";
import { type CallContext, unary } from "../unary.js";
import { changeHandler, respondWith } from "./admin-change.js";
import { asOfMessage, regionSettingsMessage } from "./admin-messages.js";

type Backend = {
  readonly admin: Pick<AdminService, "read" | "change">;
  readonly cluster: ClusterAdmin;
  readonly self: string;
};

export function clusterHandlers(
  context: CallContext,
  { admin, cluster, self }: Backend,
): UntypedServiceImplementation {
  /** Creates a handler that reads the current control state. */
  const read = <Response>(respond: (state: ControlState) => Response) =>
    unary<unknown, Response>(context, (_request, deadline, reply) => {
      admin.read(deadline, (state, asOf) => {
        respondWith(reply, () => ({ ...respond(state), asOf: asOfMessage(asOf, self) }));
      });
    });
  return {
    getCluster: read((state) => settingsMessage(state, cluster.versionStatus())),
    backUpCluster: read((state) => ({ content: cluster.backup(state) })),
    setCluster: changeHandler<cache.v1.SetClusterRequest>(context, (request, options, respond) => {
      cluster.set(request.settings, { ...options, dryRun: request.dryRun }, respond);
    }),
    addLinks: changeHandler<cache.v1.AddLinksRequest>(context, ({ names }, options, respond) => {
      assertValid(countProblem("names", names.length, linksMax));
      admin.change({ kind: "add-links", names: names.map(linkName) }, options, respond);
    }),
    removeLink: changeHandler<cache.v1.RemoveLinkRequest>(context, ({ name }, options, respond) => {
      admin.change({ kind: "remove-link", name: linkName(name) }, options, respond);
    }),
    forgetWorkers: changeHandler<cache.v1.ForgetWorkersRequest>(
      context,
      ({ kind, names, all }, ...rest) => {
        if (!isRegisteredKind(kind)) throw invalid(`kind must be ${registeredKinds.join(" or ")}`);
        checkRange("names", names.length, 0, registeredJobsMax[kind]);
        if (all === names.length > 0) throw invalid("exactly one of names and all is required");
        admin.change({ kind: "forget-jobs", jobKind: kind, names }, ...rest);
      },
    ),
    dismissFlush: changeHandler<cache.v1.DismissFlushRequest>(context, ({ name }, ...rest) => {
      admin.change({ kind: "dismiss-flush", name, through: undefined }, ...rest);
    }),
    acceptImportLoss: changeHandler<cache.v1.AcceptImportLossRequest>(
      context,
      ({ name, configVersion: through }, ...rest) => {
        admin.change({ kind: "accept-import-loss", name, through }, ...rest);
      },
    ),
    upgradeCluster: changeHandler<cache.v1.UpgradeClusterRequest>(
      context,
      ({ reason }, options, respond) => {
        cluster.upgrade(reason === "" ? "operator" : reason, options, respond);
      },
    ),
  };
}

function settingsMessage(
  { settings }: ControlState,
  { version, next, waitsFor }: VersionStatus,
): cache.v1.ClusterSettings.$Properties {
  return {
    version,
    nextVersion: next ?? null,
    nextVersionWaitsFor: [...waitsFor],
    lease: configuredLease(settings),
    copies: settings.copies,
    autoUpgrade: settings.autoUpgrade,
    autoVoters: settings.autoVoters !== false,
    autoBalance: settings.autoBalance,
    autoSplit: settings.autoSplit,
    autoVerifyOff: !settings.autoVerify,
    returnWait: settings.returnWaitMs,
    journal: settings.journal,
    recoveryTimeout: settings.recoveryTimeoutMs,
    oneSlotDatabases: settings.oneSlotDatabases === true,
    redisEvents: settings.redisEvents,
    links: linksOf(settings),
    regions: settings.home === "" ? null : regionSettingsMessage(settings),
  };
}
