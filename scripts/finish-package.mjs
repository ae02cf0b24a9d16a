// npm runs this after `npm pack`. It rewrites the archive without what works only in a checkout:
// development scripts, references to source maps, and links to files that are not packed. npm
// cannot do that itself, and editing the checkout before packing would not survive an interruption.
// The checksum that `npm pack` prints is therefore that of the unfinished archive.
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve, sep } from "node:path";
import { runNpm } from "./npm.js";

const { env } = process;

function withoutDevelopment(text) {
  const { scripts, devDependencies, overrides, ...manifest } = JSON.parse(text);
  return `${JSON.stringify({ ...manifest, scripts: { start: scripts.start } }, undefined, 2)}\n`;
}

/** A link to a file outside the package becomes its text, followed by the file's path. */
function withoutDeadLinks(text, page, root) {
  const codeOrLink = /```.*?```|!?\[([^\]]*)\]\(([^\s:#)]+)(?:#[^\s)]*)?\)/gs;
  return text.replace(codeOrLink, (match, label, path) => {
    if (path === undefined) return match;
    const target = resolve(dirname(page), path);
    if (existsSync(target)) return match;
    return `${label} (\`${relative(root, target).replaceAll(sep, "/")}\` in the repository)`;
  });
}

function rewrite(path, change) {
  writeFileSync(path, change(readFileSync(path, "utf8")));
}

function finish(root) {
  rewrite(join(root, "package.json"), withoutDevelopment);
  for (const name of readdirSync(root, { recursive: true })) {
    const path = join(root, name);
    if (name.endsWith(".md")) rewrite(path, (text) => withoutDeadLinks(text, path, root));
    if (/\.c?js$/.test(name)) {
      rewrite(path, (text) => text.replace(/^\/\/# sourceMappingURL=.*\n?/m, ""));
    }
  }
}

// Other commands, such as `npm publish`, write no archive.
if (env.npm_command === "pack" && env.npm_config_dry_run !== "true") {
  const destination = resolve(env.INIT_CWD ?? ".", env.npm_config_pack_destination ?? ".");
  const archive = join(destination, `${env.npm_package_name}-${env.npm_package_version}.tgz`);
  const folder = mkdtempSync(join(tmpdir(), "holdfast-package-"));
  try {
    execFileSync("tar", ["-xzf", "-"], { cwd: folder, input: readFileSync(archive) });
    const root = join(folder, "package");
    finish(root);
    const args = ["pack", "--loglevel=error", "--pack-destination", destination];
    process.exitCode = runNpm(args, { cwd: root, stdio: ["ignore", "ignore", "inherit"] });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
