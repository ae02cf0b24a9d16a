// The expected response to a request, according to the specification and the reference model.
import { fromUtf8 } from "../../../src/base/bytes.js";
import type { SetCondition, TtlChoice } from "../../../src/model/data-request.js";
import { shardTime } from "../../../src/model/ids.js";
import type { WriteConcern } from "../../../src/model/namespace-config.js";
import type { MutationRequest } from "../../../src/model/shard-store.js";
import {
  type Expected,
  type NaiveItem,
  type NaiveNamespace,
  type NaiveShard,
  naiveFootprint,
} from "./naive-shard.js";

/** The parts of a model that the rules query. */
export type ModelView = Pick<
  NaiveShard,
  "dedupe" | "countOf" | "find" | "items" | "live" | "tooLate"
> & {
  readonly named: (name: string) => NamespaceState | undefined;
};
type NamespaceState = Omit<NaiveNamespace, "order">;

type EvaluationPoint = {
  readonly now: number;
  readonly last: number;
  /** Finds a dead item that the store still has, for a model that does not track those. */
  readonly unfreed?: (namespace: number, key: string) => NaiveItem | undefined;
};
type Context = {
  readonly model: ModelView;
  readonly namespace: NamespaceState;
  readonly key: string;
  readonly live: NaiveItem | undefined;
  readonly at: EvaluationPoint;
};

export function expectedOf(
  model: ModelView,
  request: MutationRequest,
  at: EvaluationPoint,
): Expected {
  const namespace = model.named(request.namespace);
  if ("identity" in request && request.identity !== undefined) {
    const { clientId, requestSeq, ackedUpTo } = request.identity;
    const previous = model.dedupe.lookup(clientId, requestSeq, ackedUpTo);
    if (previous === "expired") return { kind: "refuse", code: "REQUEST_EXPIRED" };
    if (previous !== "new") {
      const isRetry = previous.namespace === undefined || previous.namespace === namespace?.id;
      if (isRetry) return { kind: "answer", status: "REPEATED", version: previous.version };
      if (namespace !== undefined) return { kind: "refuse", code: "INVALID_ARGUMENT" };
    }
  }
  if (namespace === undefined) return { kind: "refuse", code: "UNKNOWN_NAMESPACE" };
  if (request.kind === "invalidate") {
    return {
      kind: "apply",
      existed: model.countOf(namespace.id) > 0,
      insync: true,
      outcome: { status: "STORED", value: 0, expiresAt: shardTime(0) },
      put: undefined,
    };
  }
  const key = fromUtf8(request.key);
  const live = model.live(namespace.id, key, at.now);
  const context: Context = { model, namespace, key, live, at };
  switch (request.kind) {
    case "set":
      return expectedSet(context, request);
    case "increment":
      return expectedIncrement(context, request);
    case "touch": {
      const expiresAt = expiry(context, request.ttl);
      if (live === undefined) return { kind: "answer", status: "MISS", version: 0 };
      const outcome = { status: "TOUCHED", value: 0, expiresAt } as const;
      const isShorter = expiresAt !== 0 && (live.expiresAt === 0 || expiresAt < live.expiresAt);
      const insync = isShorter || isInsync(context, request.writeConcern, false);
      return { kind: "apply", existed: true, insync, outcome, put: undefined };
    }
    default: {
      const outcome = { status: "STORED", value: 0, expiresAt: shardTime(0) } as const;
      return { kind: "apply", existed: live !== undefined, insync: true, outcome, put: undefined };
    }
  }
}

function expectedSet(
  context: Context,
  request: Extract<MutationRequest, { kind: "set" }>,
): Expected {
  const { namespace, key, live, model, at } = context;
  const late =
    request.loadStamp !== undefined &&
    model.tooLate(namespace.id, key, request.tags, request.loadStamp);
  const present = model.find(namespace.id, key) ?? at.unfreed?.(namespace.id, key);
  const isOvertaken =
    request.condition.kind === "none" && (present?.version ?? 0) > (request.loadStamp ?? at.last);
  if (late || isOvertaken || !isMet(request.condition, live)) {
    return { kind: "answer", status: "CONDITION_NOT_MET", version: live?.version ?? 0 };
  }
  const { condition } = request;
  const expiresAt = expiry(context, request.ttl);
  return expectedStore(
    context,
    { status: "STORED", value: 0, expiresAt },
    {
      namespace: namespace.id,
      key,
      value: fromUtf8(request.value),
      stamp: request.loadStamp ?? at.last,
      expiresAt,
      tags: request.tags,
      graceMs: request.graceMs ?? namespace.config.ttlGraceMs,
      sourceVersion:
        condition.kind === "source-version" ? condition.version : (live?.sourceVersion ?? 0),
      isLoaded: request.loadStamp !== undefined ? true : undefined,
      insync: isInsync(context, request.writeConcern, live !== undefined),
    },
  );
}

function expectedIncrement(
  context: Context,
  request: Extract<MutationRequest, { kind: "increment" }>,
): Expected {
  const { namespace, key, live, at } = context;
  const text = live?.value ?? String(request.initial);
  const isDecimal = String(Number(text)) === text && Number.isSafeInteger(Number(text));
  if (!isDecimal) return { kind: "refuse", code: "NOT_AN_INTEGER" };
  const value = Number(text) + request.delta;
  if (!Number.isSafeInteger(value)) return { kind: "refuse", code: "NOT_AN_INTEGER" };
  const expiresAt = shardTime(live?.expiresAt ?? expiry(context, request.ttl));
  return expectedStore(
    context,
    { status: "INCREMENTED", value, expiresAt },
    {
      namespace: namespace.id,
      key,
      value: String(value),
      stamp: live?.stamp ?? at.last,
      expiresAt,
      tags: live?.tags ?? [],
      graceMs: live?.graceMs ?? namespace.config.ttlGraceMs,
      sourceVersion: live?.sourceVersion ?? 0,
      isLoaded: undefined,
      insync: isInsync(context, request.writeConcern, live !== undefined),
    },
  );
}

function expectedStore(
  context: Context,
  outcome: Extract<Expected, { kind: "apply" }>["outcome"],
  put: Omit<NaiveItem, "version">,
): Expected {
  const { model, namespace, key, live, at } = context;
  const bytes = naiveFootprint(put);
  const bounded = namespace.config.maxItems !== 0;
  if (bytes > namespace.shareBytes || (bounded && namespace.shareItems === 0)) {
    return { kind: "refuse", code: "ITEM_TOO_LARGE" };
  }
  const isNoLarger = live !== undefined && naiveFootprint(live) >= bytes;
  if (namespace.config.eviction === "none" && !isNoLarger) {
    const others = model.items.filter(
      (item) => item.namespace === namespace.id && item.key !== key,
    );
    const retained = others.filter((item) => model.live(item.namespace, item.key, at.now) === item);
    const sum = retained.reduce((total, item) => total + naiveFootprint(item), bytes);
    if (sum > namespace.shareBytes || (bounded && retained.length + 1 > namespace.shareItems)) {
      return { kind: "refuse", code: "OUT_OF_MEMORY" };
    }
  }
  return { kind: "apply", existed: live !== undefined, insync: put.insync, outcome, put };
}

function isMet(condition: SetCondition, live: NaiveItem | undefined): boolean {
  if (condition.kind === "if-absent") return live === undefined;
  if (condition.kind === "if-present") return live !== undefined;
  if (condition.kind === "if-version")
    return live !== undefined && live.version === condition.version;
  if (condition.kind === "source-version") return condition.version >= (live?.sourceVersion ?? 0);
  return true;
}

function isInsync(
  context: Context,
  requested: WriteConcern | undefined,
  replaces: boolean,
): boolean {
  const concern = requested ?? context.namespace.config.writeConcern;
  if (concern === "coherent") return replaces;
  return concern === "insync";
}

function expiry(context: Context, choice: TtlChoice) {
  const requested = choice === "default" ? context.namespace.config.ttlDefaultMs : choice;
  return shardTime(requested === "none" || requested === 0 ? 0 : context.at.now + requested);
}
