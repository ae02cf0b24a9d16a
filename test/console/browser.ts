// A real browser for the console's tests: Debian's chromium, found on the PATH.
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { type Browser, chromium } from "playwright-core";

function findChromium(): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return folders
    .flatMap((folder) => [join(folder, "chromium"), join(folder, "chromium-browser")])
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

const path = findChromium();

/** The reason to skip browser tests, or undefined if a browser is installed. */
export const noBrowser =
  path === undefined ? "no chromium on the PATH (apt-get install chromium)" : undefined;

export function openBrowser(): Promise<Browser> {
  if (path === undefined) throw new Error(noBrowser);
  // Containers run tests as root, where its sandbox does not work.
  const args = ["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"];
  return chromium.launch({ executablePath: path, args });
}
