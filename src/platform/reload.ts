// Reloads a running node's configuration. SIGHUP is not used for this, since it stops the node.

import { CacheError } from "../model/cache-error.js";
import { logLevels } from "./log-level.js";
import type { PinoLogger } from "./pino-logger.js";

/** The configured fields, as strings. */
type Fields = ReadonlyMap<string, string>;

/** The fields that differ from the node's running configuration. */
export type ReloadReport = {
  readonly inEffect: readonly string[];
  /** These take effect at the next start. */
  readonly needRestart: readonly string[];
};

export class Reload {
  /** The configuration that the node runs with. */
  #current: Fields;
  readonly #read: () => Fields;
  readonly #logger: PinoLogger;

  /** @param read returns the fields from the current flags and configuration file */
  constructor(read: () => Fields, logger: PinoLogger) {
    this.#read = read;
    this.#current = read();
    this.#logger = logger;
  }

  /** @throws {CacheError} INVALID_ARGUMENT when the configuration is invalid; nothing changes */
  run(): ReloadReport {
    const next = this.#reread();
    const names = [...new Set([...this.#current.keys(), ...next.keys()])].sort();
    const changed = names.filter((name) => this.#current.get(name) !== next.get(name));
    const inEffect = changed.filter((name) => name === "logLevel");
    const needRestart = changed.filter((name) => name !== "logLevel");
    if (inEffect.length > 0) {
      const configured = next.get("logLevel") ?? "info";
      const level = logLevels.find((one) => one === configured) ?? "info";
      this.#logger.setLevel(level);
      this.#current = new Map(this.#current).set("logLevel", level);
    }
    // Log rotation relies on this. The next line goes to the new file.
    this.#logger.reopen();
    const lists = { inEffect: inEffect.join(), needRestart: needRestart.join() };
    this.#logger.info("configuration reloaded", lists);
    return { inEffect, needRestart };
  }

  #reread(): Fields {
    try {
      return this.#read();
    } catch (error) {
      throw new CacheError("INVALID_ARGUMENT", (error as Error).message);
    }
  }
}
