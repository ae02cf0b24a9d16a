// Serves requests to verify a shard or repair one of its replicas. Any node accepts them, and
// forwards them to the shard's primary.

import {
  counter,
  enumOf,
  flag,
  message,
  optional,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import { after, type Duration, earlier, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import { CacheError } from "../../model/cache-error.js";
import type { ShardId } from "../../model/ids.js";
import { allReplicasOf } from "../../model/shard-map.js";
import { type ShardVerification, shardVerification, unverified } from "../../model/verification.js";
import type { AdminChangeOptions, AdminService } from "./admin-service.js";
import { repairObstacle } from "./repair-rules.js";

/** An empty `pass` starts one. */
const verifyRequest = struct({ shard: counter(), pass: text() });
const repairRequest = struct({ ...verifyRequest.fields, node: text(), acceptLoss: flag });
const refusal = struct({ code: enumOf(["CONFLICT", "NOT_FOUND", "NO_PRIMARY"]), message: text() });
type VerifyRequest = ValueOf<typeof verifyRequest>;
type RepairRequest = ValueOf<typeof repairRequest>;
type Refusal = ValueOf<typeof refusal>;

const formats = {
  verify: message(verifyRequest),
  report: message(shardVerification),
  repair: message(repairRequest),
  refusal: message(optional(refusal)),
};

/** How long a request waits for the end of its pass, before it returns the progress. */
const pollMs: Duration = 200;
const primaryTimeoutMs: Duration = 3000;

export class ShardVerifications {
  readonly #node: NodeDriver;
  readonly #admin: AdminService;
  /** The pass and node of each shard's last repair, so that a retry has no second effect. */
  readonly #repaired = new WeakMap<ShardDriver, string>();

  constructor({ node, admin }: { readonly node: NodeDriver; readonly admin: AdminService }) {
    this.#node = node;
    this.#admin = admin;
    node.calls.serve("verify-shard", ({ payload, reply }) => {
      this.#verifyHere(formats.verify.decode(payload), (one) => reply(formats.report.encode(one)));
    });
    node.calls.serve("repair-shard", ({ payload, reply }) => {
      reply(formats.refusal.encode(this.#repairHere(formats.repair.decode(payload))));
    });
  }

  /** Starts a pass, or reports on one. A pass ends if it is not polled for ten seconds. */
  verify(
    request: VerifyRequest,
    deadline: Instant,
    respond: (report: ShardVerification) => void,
  ): void {
    const { state, self, calls, options } = this.#node;
    const { shard } = request;
    const to = state.shards[shard]?.primary?.node;
    if (to === undefined) respond(unverified(shard, "no-primary"));
    else if (to === self) this.#verifyHere(request, respond);
    else {
      const until = earlier(deadline, after(options.ports.clock.now(), primaryTimeoutMs));
      const payload = formats.verify.encode(request);
      const { decode } = formats.report;
      calls.call({ to, method: "verify-shard", payload, deadline: until, decode }, (outcome) => {
        respond(outcome.kind === "answered" ? outcome.answer : unverified(shard, "no-primary"));
      });
    }
  }

  /** Starts to rebuild a replica, if the given pass still describes it. */
  repair(
    request: RepairRequest,
    { deadline, by }: Pick<AdminChangeOptions, "deadline" | "by">,
    respond: (error: CacheError | undefined) => void,
  ): void {
    const { state, self, calls } = this.#node;
    const { shard, node } = request;
    const finish = (refused: Refusal | undefined): void => {
      respond(refused && new CacheError(refused.code, refused.message));
      if (refused !== undefined) return;
      const reason = request.acceptLoss ? "requested with --accept-loss" : "requested";
      const repair = { shard: shard as ShardId, node };
      const options = { requestId: "", basisIndex: 0, deadline, by };
      this.#admin.change({ kind: "note-request", reason, repair }, options, () => undefined);
    };
    const to = state.shards[shard]?.primary?.node ?? self;
    if (to === self) finish(this.#repairHere(request));
    else {
      const payload = formats.repair.encode(request);
      const { decode } = formats.refusal;
      calls.call({ to, method: "repair-shard", payload, deadline, decode }, (outcome) => {
        if (outcome.kind === "answered") finish(outcome.answer);
        else if (outcome.kind === "unsent") finish(noPrimary(shard));
        else
          respond(new CacheError("INDETERMINATE", `the primary on ${to} did not respond in time`));
      });
    }
  }

  #serving(shard: number): ShardDriver | undefined {
    const driver = this.#node.shard(shard as ShardId);
    return driver?.confirmServing() ? driver : undefined;
  }

  #verifyHere(
    { shard, pass: id }: VerifyRequest,
    respond: (report: ShardVerification) => void,
  ): void {
    const { verifier } = this.#node;
    const driver = this.#serving(shard);
    if (driver === undefined || verifier === undefined) {
      respond(unverified(shard, "no-primary"));
      return;
    }
    const pass = id === "" ? verifier.request(driver) : verifier.requested(driver, id);
    if (pass === undefined) respond(unverified(shard, "changed"));
    else verifier.awaitEnd(driver, pollMs, () => respond(pass.report()));
  }

  #repairHere({ shard, pass: id, node, acceptLoss }: RepairRequest): Refusal | undefined {
    const { state, self, verifier } = this.#node;
    const driver = this.#serving(shard);
    if (driver?.record === undefined) return noPrimary(shard);
    const refused = (why: string, code: Refusal["code"] = "CONFLICT"): Refusal => {
      return { code, message: `cannot repair shard ${shard}: ${why}` };
    };
    if (this.#repaired.get(driver) === `${id} ${node}`) return undefined;
    const pass = verifier?.requested(driver, id);
    if (pass === undefined)
      return refused("it has changed since that verification; verify it again");
    if (node === self)
      return refused(
        `${node} is its primary; run \`cachectl shard failover ${shard} --to NODE\` first`,
      );
    const report = pass.report();
    const member = allReplicasOf(driver.record).find((one) => one.node === node);
    if (member === undefined || !report.replicas.includes(node))
      return refused(`it has no backup or read replica on "${node}"`, "NOT_FOUND");
    const { replica } = driver;
    const obstacle = repairObstacle({
      state,
      report,
      inSyncSets: replica.inSyncSets(),
      node,
      acceptLoss,
    });
    if (obstacle !== undefined) return refused(obstacle);
    this.#repaired.set(driver, `${id} ${node}`);
    replica.backups?.requestRebuild(member);
    return undefined;
  }
}

function noPrimary(shard: number): Refusal {
  return { code: "NO_PRIMARY", message: `shard ${shard} has no serving primary` };
}
