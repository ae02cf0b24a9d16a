// A release's data directories, packed into one compressed file.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { deserialize, serialize } from "node:v8";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import type { HistoryView, LossView, NamespaceView, OperationView } from "../../src/sdk/index.js";

/** The facts recorded when the stores were saved. */
export type RecordedState = {
  /** The state of the control plane at an index. */
  readonly index: number;
  readonly stateHash: string;
  readonly namespaces: readonly NamespaceView[];
  /** Each shard's first slot, in shard ID order. */
  readonly slots: readonly number[];
  readonly operations: readonly OperationView[];
  readonly history: readonly HistoryView[];
  readonly losses: readonly LossView[];
};

/** Transient files that are specific to one process or machine. */
export const transientFiles = /(?:^|\/)(?:LOCK|LOG|LOG\.old|config\.json|node\.log|node\.out)$/;

/** Packs all files in a directory into one buffer. */
export function pack(folder: string): Buffer {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .filter((path) => !transientFiles.test(path))
    .sort();
  const files = new Map(paths.map((path) => [path, readFileSync(join(folder, path))]));
  const { BROTLI_PARAM_LGWIN, BROTLI_MAX_WINDOW_BITS } = constants;
  // The voters' stores are nearly identical, so the compression window must span two of them.
  const params = { [BROTLI_PARAM_LGWIN]: BROTLI_MAX_WINDOW_BITS };
  return brotliCompressSync(serialize(files), { params });
}

/** Extracts the files into a directory. */
export function unpack(bytes: Uint8Array, folder: string): void {
  const files: Map<string, Uint8Array> = deserialize(brotliDecompressSync(bytes));
  for (const [path, content] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
}
