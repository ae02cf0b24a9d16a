// MONITOR: shows administrators the commands that this node's clients complete.

import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, textOf } from "../../redis/types/args.js";

type Monitor = { push(message: Reply): void; may(action: "administer"): boolean; end(): void };

type CompletedCommand = {
  readonly command: { readonly name: string };
  readonly args: Args;
  readonly database: number;
  readonly client: { readonly address: string };
};

/** Longer lines are truncated, since escaping them would delay other clients. */
const lineBytesMax = 64 * 1024;
const escapes: Readonly<Record<string, string>> = {
  "\n": "n",
  "\r": "r",
  "\t": "t",
  '"': '"',
  "\\": "\\",
};

export class Monitors {
  readonly #all = new Set<Monitor>();

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  add(monitor: Monitor): void {
    this.#all.add(monitor);
  }

  remove(monitor: Monitor): void {
    this.#all.delete(monitor);
  }

  show({ command: { name }, args, database, client }: CompletedCommand): void {
    if (name === "monitor") return;
    let text = `${(Date.now() / 1000).toFixed(6)} [${database} ${client.address}]`;
    for (const [at, arg] of args.entries()) {
      const bytesLeft = lineBytesMax - text.length;
      if (bytesLeft <= 0) break;
      const shown = isSecret(name, args, at)
        ? "(redacted)"
        : escapeBytes(arg.subarray(0, bytesLeft));
      text += ` "${shown}${arg.length >= bytesLeft ? "..." : ""}"`;
    }
    for (const monitor of this.#all) {
      if (monitor.may("administer")) monitor.push({ kind: "status", text });
      else monitor.end();
    }
  }
}

/** Whether an argument may be a credential. */
export function isSecret(command: string, args: Args, at: number): boolean {
  if (command !== "config") return at > 0 && (command === "auth" || command === "hello");
  return at > 2 && /pass|auth/i.test(textOf(args[at - 1] as Uint8Array));
}

function escapeBytes(bytes: Uint8Array): string {
  return textOf(bytes).replace(/["\\]|[^ -~]/g, (char) => {
    return `\\${escapes[char] ?? `x${char.charCodeAt(0).toString(16).padStart(2, "0")}`}`;
  });
}
