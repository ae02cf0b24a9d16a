// A real browser for the console's tests: Debian's chromium, found on the PATH.
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { type Browser, chromium, type Page } from "playwright-core";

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

export function openBrowser(flags: readonly string[] = []): Promise<Browser> {
  if (path === undefined) throw new Error(noBrowser);
  // Containers run tests as root, where its sandbox does not work.
  const args = ["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", ...flags];
  return chromium.launch({ executablePath: path, args });
}

/** If CONSOLE_PICTURES names a folder, saves the page there at a desktop's and a phone's width. */
export async function takePictures(page: Page, name: string): Promise<void> {
  const [folder, size] = [process.env["CONSOLE_PICTURES"], page.viewportSize()];
  if (folder === undefined || size === null) return;
  for (const width of [1280, 360]) {
    await page.setViewportSize({ width, height: 800 });
    await page.screenshot({ path: join(folder, `${name}-${width}.png`), fullPage: width > 360 });
  }
  await page.setViewportSize(size);
}
