// The types of the JSON messages between a node and the console's web page. Server and browser code
// both import them.

/** Sent first, and again when the caller's roles change. */
export type SessionView = {
  /** The node that serves the page. */
  readonly node: string;
  readonly release: string;
  /** Null means anonymous. */
  readonly user: string | null;
  /** Whether the caller may fail over, drain and see the history. */
  readonly mayOperate: boolean;
  /** Whether no namespace is hidden from the caller. */
  readonly seesAll: boolean;
  readonly settings: readonly SettingView[];
};

export type SettingView = {
  readonly name: string;
  readonly help: string;
  /** The allowed values; empty if the setting is not an enumeration. */
  readonly words: readonly string[];
};

export type NodeView = {
  readonly id: string;
  readonly region: string;
  readonly zone: string;
  readonly state: "ACTIVE" | "DRAINING" | "FENCED" | "GONE";
  readonly answers: boolean;
  readonly leads: boolean;
  /** The URL of the node's console; empty if it has none. */
  readonly url: string;
  readonly memoryBytes: number;
  /** Null means unknown. */
  readonly usedBytes: number | null;
};

export type ClusterView = {
  readonly name: string;
  /** The verdict of `cachectl health`. A healthy cluster may still have problems. */
  readonly isWell: boolean;
  /** One sentence each, the worst first; empty means no problems. */
  readonly problems: readonly string[];
  readonly copies: number;
  readonly version: number;
  readonly nodes: readonly NodeView[];
};

export type ShardView = {
  readonly id: number;
  /** The inclusive slot range. */
  readonly lo: number;
  readonly hi: number;
  readonly primary: string | null;
  /** The other replicas that are in sync, and those that are not yet. */
  readonly copies: readonly string[];
  readonly joining: readonly string[];
  /** The read replicas; absent means none. */
  readonly followers?: readonly string[] | undefined;
  readonly serves: boolean;
};

/** Sums over all nodes. Latencies in milliseconds. */
export type TrafficRow = readonly [
  /** Empty means all namespaces that the caller may see. */
  namespace: string,
  requests: number,
  failures: number,
  p50: number | null,
  p99: number | null,
  hits: number,
  misses: number,
  items: number,
  bytes: number,
  failureCode?: string,
];

/** Time slots that are new or have changed. */
export type TrafficView = {
  readonly slotMs: number;
  /** The current time slot, and how many of its milliseconds have passed. */
  readonly present: number;
  readonly passedMs: number;
  /** Nodes whose past traffic is missing from the sums, in part or entirely. */
  readonly missingNodes?: readonly string[];
  readonly slots: readonly { readonly at: number; readonly rows: readonly TrafficRow[] }[];
};

export type NamespaceView = {
  readonly name: string;
  readonly version: number;
  readonly maxBytes: number;
  /** Every setting as text, by name. */
  readonly config: Readonly<Record<string, string>>;
  readonly mayChange: boolean;
  readonly mayRead: boolean;
  readonly mayWrite: boolean;
};

export type OperationView = {
  readonly id: number;
  readonly title: string;
  readonly step: string;
  /** 0 to 1; null means unknown. */
  readonly progress: number | null;
  readonly detail: string;
};

export type EventView = {
  readonly index: number;
  /** Wall clock in milliseconds. */
  readonly time: number;
  readonly kind: "failure" | "move" | "policy" | "cluster" | "user";
  readonly text: string;
  readonly by: string;
};

/** Shards of one failover share a row, as long as their loss is not known. */
export type LossView = {
  /** For example `Shard 3` or `21 shards (0–20)`. */
  readonly shards: string;
  readonly time: number | null;
  /** Null means unknown until the former primary returns. */
  readonly lost: number | null;
  readonly text: string;
};

export type HotKeyView = {
  readonly namespace: string;
  readonly key: string;
  readonly shard: number;
  readonly node: string;
  /** A fraction of the node's capacity. */
  readonly weight: number;
  readonly reads: number;
  readonly nearReads: number;
  readonly writes: number;
  readonly isKeptNear: boolean;
  /** If no key is hot, the busiest are listed. */
  readonly isHot: boolean;
};

/** A group of a namespace's items. Fractions refer to their bytes, and are null if unknown. */
export type GroupView = {
  readonly name: string;
  readonly items: number;
  readonly bytes: number;
  readonly unreadPart: number | null;
  readonly lastingPart: number | null;
};

export type NamespaceMemoryView = {
  readonly name: string;
  readonly maxBytes: number;
  readonly items: number;
  readonly bytes: number;
  /** Estimates at 0.5, 1, 1.5, 2 and 4 times the current size; empty if unknown. */
  readonly curve: readonly {
    readonly maxBytes: number;
    readonly hitRatio: number;
    readonly missesPerSecond: number;
  }[];
  readonly observedMs: number;
  readonly contents: {
    readonly sampledItems: number;
    readonly live: GroupView;
    readonly deadBytes: number;
    readonly prefixes: readonly GroupView[];
    readonly tags: readonly GroupView[];
    readonly ages: readonly GroupView[];
    readonly largest: readonly {
      readonly key: string;
      readonly bytes: number;
      readonly ageMs: number;
      /** 0 means that it never expires. */
      readonly ttlMs: number;
      readonly unread: boolean;
    }[];
  } | null;
};

/** The `max_bytes` of both namespaces before a memory move. */
export type MoveLimits = { readonly from: number; readonly to: number };

/** Not streamed: the page polls for this view while displaying it. */
export type MemoryView = {
  readonly namespaces: readonly NamespaceMemoryView[];
  readonly advice: readonly {
    readonly from: string;
    readonly to: string;
    readonly bytes: number;
    /** The fraction of both namespaces' loads that would be saved. */
    readonly savedPart: number;
    readonly limits: MoveLimits;
  }[];
  readonly silentNodes: readonly string[];
};

/** `id` is the key in base64; `text` is for display and may be truncated. */
export type KeyView = {
  readonly id: string;
  readonly text: string;
  readonly type: string;
  /** Whether the search named exactly this key. */
  readonly isExact: boolean;
};

/** One page of a key search. `cursor` continues it; empty means complete. */
export type KeysView = { readonly keys: readonly KeyView[]; readonly cursor: string };

export type ItemView = {
  /** The full name of the key. */
  readonly name: string;
  readonly type: string;
  /** The bytes of a string, or the elements of a collection. */
  readonly length: number;
  /** The beginning of a string; hexadecimal unless it is UTF-8. */
  readonly value: string;
  /** The first elements of a collection, such as [field, value]. */
  readonly elements: readonly (readonly string[])[];
  readonly version: number;
  /** Null means no expiry. */
  readonly ttlMs: number | null;
  /** `text` is for display. */
  readonly tags: readonly { readonly tag: string; readonly text: string }[];
  readonly shard: number;
};

/** The connections that have the same host, name, user and library. */
export type ClientView = {
  readonly host: string;
  readonly name: string;
  readonly user: string;
  /** The ID of its token; empty without one. */
  readonly token: string;
  /** The Redis library or the user agent. */
  readonly library: string;
  readonly nodes: readonly string[];
  readonly namespaces: readonly string[];
  readonly protocols: readonly string[];
  readonly connections: number;
  readonly requests: number;
  /** The age of the oldest connection. */
  readonly ageMs: number;
  /** The last command of the busiest connection. */
  readonly command: string;
};

/** The connections and slow requests of all nodes, filtered by the user's permissions. */
export type ClientsView = {
  /** All connections. The listed clients may account for fewer. */
  readonly clientCount: number;
  /** Busiest first. */
  readonly clients: readonly ClientView[];
  /** Newest first. */
  readonly slow: readonly {
    readonly node: string;
    /** Unix time in seconds. */
    readonly time: number;
    readonly us: number;
    readonly command: string;
    readonly client: string;
    readonly namespace: string;
  }[];
  /** Requests of the last hour that Redis itself might have accepted. */
  readonly rejections: readonly {
    readonly reason: string;
    readonly count: number;
    readonly remedy: string;
  }[];
  readonly silentNodes: readonly string[];
};

/** An action on items. `target` is the `id` of a key, or a tag. */
export type ItemAction = {
  readonly kind: "delete-key" | "invalidate-key" | "invalidate-tag";
  readonly namespace: string;
  readonly target: string;
};

/** The events of the stream by name. Each replaces its predecessor, except for `traffic`. */
export type Views = {
  readonly welcome: SessionView;
  readonly cluster: ClusterView;
  readonly shards: readonly ShardView[];
  readonly traffic: TrafficView;
  readonly namespaces: readonly NamespaceView[];
  readonly operations: readonly OperationView[];
  /** Null if the caller lacks permission. */
  readonly events: readonly EventView[] | null;
  readonly losses: readonly LossView[];
  readonly hotKeys: readonly HotKeyView[];
};

/** An action submitted by the console. A repeated `requestId` takes effect once. */
export type Action = { readonly requestId: string } & (
  | ItemAction
  | { readonly kind: "fail-over"; readonly shard: number; readonly to: string }
  | { readonly kind: "drain" | "undrain"; readonly node: string }
  | {
      readonly kind: "move-memory";
      readonly from: string;
      readonly to: string;
      readonly bytes: number;
      /** The move is refused if the limits are no longer these. */
      readonly limits: MoveLimits;
    }
  | {
      readonly kind: "set-policy";
      readonly namespace: string;
      readonly version: number;
      readonly config: Readonly<Record<string, string>>;
      /** Validate the change without applying it. */
      readonly isTrial: boolean;
      /** Set once the user has seen the refusal LOSS_NOT_ACCEPTED. */
      readonly acceptLoss?: boolean;
    }
);

/** The response to an action: empty on success, otherwise the error. */
export type ActionResult = { readonly error?: { readonly code: string; readonly message: string } };
