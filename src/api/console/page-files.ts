// Loads and caches the console's built static files (HTML, JavaScript, CSS), with their ETags.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { packagePath } from "../../platform/release.js";

export type PageFile = { readonly type: string; readonly content: Buffer; readonly etag: string };

const files: Readonly<Record<string, readonly [name: string, type: string]>> = {
  "/": ["index.html", "text/html; charset=utf-8"],
  "/console/app.js": ["app.js", "text/javascript; charset=utf-8"],
  "/console/app.css": ["app.css", "text/css; charset=utf-8"],
};

export const pagePaths: readonly string[] = Object.keys(files);

const fileCache = new Map<string, PageFile>();

/** The file at a path, or undefined when there is none. It is read once. */
export function pageFile(path: string): PageFile | undefined {
  const cached = fileCache.get(path);
  if (cached !== undefined || !Object.hasOwn(files, path)) return cached;
  const [name = "", type = ""] = files[path] ?? [];
  let content: Buffer;
  try {
    content = readFileSync(packagePath(`dist/console/${name}`));
  } catch {
    return undefined;
  }
  const etag = `"${createHash("sha256").update(content).digest("base64url").slice(0, 22)}"`;
  const file = { type, content, etag };
  fileCache.set(path, file);
  return file;
}
