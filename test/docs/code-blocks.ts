// Extracts the code blocks of a manual page and turns them into commands and a runnable program.
import { transformSync } from "esbuild";

export type CodeBlock = { readonly language: string; readonly code: string };
export type ShellCommand = {
  readonly line: string;
  readonly shown: string;
  readonly output: RegExp;
};

export function codeBlocks(markdown: string): CodeBlock[] {
  const fenced = [...markdown.matchAll(/^```(\w+)\n(.*?)^```$/gms)];
  return fenced.map(([, language = "", code = ""]) => ({ language, code }));
}

/** The `$` lines of a console block. Numbers, spacing and `…` in the output shown may differ. */
export function shellCommands(code: string): ShellCommand[] {
  const [, ...commands] = code.replace(/ +# .*/g, "").split(/^\$ /m);
  return commands.map((command) => {
    const [line = "", ...shown] = command.trim().split("\n");
    const pattern = shown
      .join("\n")
      .replace(/[.*+?^${}()|[\]\\]/g, "\\$&")
      .replace(/\s*…\s*/g, ".*")
      .replace(/\d+/g, "\\d+")
      .replace(/\s+/g, "\\s+");
    return { line, shown: shown.join("\n"), output: new RegExp(pattern, "s") };
  });
}

/** The complete programs of a page, which begin with `// FILE`, by the command that runs each. */
export function scriptsOf(blocks: readonly CodeBlock[]): Map<string, string> {
  const scripts = new Map<string, string>();
  for (const { code } of blocks) {
    const file = /^\/\/ (\S+\.mjs)\n/.exec(code)?.[1];
    const isRun = blocks.some((other) => other.code.includes(`$ node ${file}\n`));
    if (isRun) scripts.set(`node ${file}`, code);
  }
  return scripts;
}

/** The SDK's default timeout is too short for a busy test machine. */
const runtime = `
  import { deepStrictEqual } from "node:assert";
  async function load(name) {
    const module = await import(name);
    if (name !== "holdfast") return module;
    return { ...module, connect: (options) => module.connect({ timeoutMs: 60000, ...options }) };
  }`;

/**
 * Joins snippets into one module. Each runs in a scope nested in the previous one, so it can use or
 * redeclare earlier names. A line `expression; // => value` becomes an assertion.
 */
export function buildProgram(snippets: readonly string[], loader: "ts" | "js" = "ts"): string {
  const body = snippets
    .join("\n{\n")
    .replace(/^ *import (\w+) from (".*?");/gm, "const $1 = (await load($2)).default;")
    .replace(/^ *import (?:\* as )?(\w+|{[^}]*}) from (".*?");/gm, "const $1 = await load($2);")
    .replace(/^export default /gm, "void ")
    .replace(/^(.*); \/\/ => (.*)$/gm, "deepStrictEqual($1, $2);");
  const source = `${runtime}\n{${body}\n${"}".repeat(snippets.length)}`;
  return transformSync(source, { loader, target: "node20" }).code;
}
