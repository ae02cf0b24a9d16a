// Machine-readable output of `cachectl`: JSON, indented on a terminal and on one line otherwise, or
// the same value as YAML.

import { createRequire } from "node:module";

export const outputFormats = ["table", "json", "yaml"] as const;
export type OutputFormat = (typeof outputFormats)[number];

/** Formats one value, with a trailing newline. */
export function structuredText(value: unknown, format: OutputFormat, indented: boolean): string {
  const json = JSON.stringify(value, undefined, indented ? 2 : 0);
  if (format !== "yaml") return `${json}\n`;
  // Loaded on demand, to keep start-up fast.
  const yaml = createRequire(import.meta.url)("yaml") as typeof import("yaml");
  return yaml.stringify(JSON.parse(json), { compat: "yaml-1.1", lineWidth: 0 });
}

/** Bytes in JSON: as text if they are UTF-8, otherwise as base64. */
export function jsonBytes(bytes: Uint8Array): { value: string; encoding: "utf8" | "base64" } {
  try {
    const value = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return { value, encoding: "utf8" };
  } catch {
    return { value: Buffer.from(bytes).toString("base64"), encoding: "base64" };
  }
}
