// Collects from all nodes who uses each token, so that an operator can tell when an old one is safe
// to revoke.

import { getOrCreate } from "../../base/maps.js";
import { counter, list, message, struct, text, type ValueOf } from "../../base/schema.js";
import { after, earlier, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import { queryNodes } from "../../service/admin/query-nodes.js";
import type { Caller, Guard } from "./guard.js";

const use = struct({
  token: text(),
  host: text(),
  connections: counter(),
  /** Unix time in milliseconds at which the token was last presented; 0 if from another host. */
  lastLoginAt: counter(),
});
const report = message(list(use));

/** The use of one token from one host. */
export type TokenUse = ValueOf<typeof use>;
export type TokenUseList = { readonly uses: TokenUse[]; readonly silentNodes: string[] };

export type TokenUsesDeps = {
  readonly node: NodeDriver;
  readonly guard: Pick<Guard, "lastLogins">;
  /** The open connections of every protocol. */
  readonly connections: () => Iterable<{
    readonly caller: Caller | undefined;
    readonly address: string;
  }>;
};

const timeoutMs = 1000;

export class TokenUses {
  readonly #deps: TokenUsesDeps;

  constructor(deps: TokenUsesDeps) {
    this.#deps = deps;
    deps.node.calls.serve("token-uses", ({ reply }) => reply(report.encode(this.#local())));
  }

  list(deadline: Instant, respond: (result: TokenUseList) => void): void {
    const { calls, self, state, options } = this.#deps.node;
    const others = [...state.nodes.values()].filter(({ id, state }) => {
      return id !== self && state !== "GONE";
    });
    const request = {
      method: "token-uses",
      payload: new Uint8Array(0),
      deadline: earlier(deadline, after(options.ports.clock.now(), timeoutMs)),
      decode: report.decode,
    } as const;
    const reports: (readonly TokenUse[])[] = [this.#local()];
    queryNodes(
      calls,
      others.map(({ id }) => id),
      request,
      {
        onResponse: (_from, uses) => reports.push(uses),
        done: (silent) => respond({ uses: merged(reports.flat()), silentNodes: silent.toSorted() }),
      },
    );
  }

  #local(): TokenUse[] {
    const { guard, connections } = this.#deps;
    // A job that connects only now and then has no open connection.
    const uses = Array.from(guard.lastLogins, ([token, { address, at }]) => {
      return { token, host: address, connections: 0, lastLoginAt: Math.floor(at) };
    });
    for (const { caller, address } of connections()) {
      const token = caller?.tokenId;
      const host = address.replace(/:\d+$/, "");
      if (token !== undefined) uses.push({ token, host, connections: 1, lastLoginAt: 0 });
    }
    return merged(uses);
  }
}

/** One row for each token and host. */
function merged(uses: readonly TokenUse[]): TokenUse[] {
  const rows = new Map<string, { -readonly [Field in keyof TokenUse]: TokenUse[Field] }>();
  for (const one of uses) {
    const row = getOrCreate(rows, `${one.token} ${one.host}`, () => ({ ...one, connections: 0 }));
    row.connections += one.connections;
    row.lastLoginAt = Math.max(row.lastLoginAt, one.lastLoginAt);
  }
  return [...rows.keys()].sort().flatMap((key) => rows.get(key) ?? []);
}
