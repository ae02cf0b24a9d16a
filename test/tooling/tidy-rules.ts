// Repository conventions that the compiler and linter do not check, each as a function from one
// file to its findings. tidy.test.ts runs them over the repository, rules.test.ts breaks each of
// them.
import ts from "typescript";

/** A violation of a rule. */
export interface Finding {
  readonly rule: string;
  /** `path:line`, relative to the repository root, with forward slashes and 1-based lines. */
  readonly at: string;
  readonly message: string;
}

/** A file to check. `path` is relative to the repository root, with forward slashes. */
export interface RepoFile {
  readonly path: string;
  readonly text: string;
}

type Rule = (file: RepoFile) => Finding[];

/** The folders of src/ by layer. A new folder must be added here deliberately. */
export const layers = {
  ground: ["base", "protocol/wire", "gen", "protocol/stream", "protocol/tls"],
  cores: [
    "model",
    "core/raft",
    "core/control",
    "core/replication",
    "core/cache",
    "core/changes",
    "protocol/resp",
    "ports",
  ],
  drivers: ["driver", "service"],
  /** As deterministic as the cores, but it needs Node's Buffer and the Lua interpreter. */
  engines: ["redis"],
  world: [
    "platform",
    "protocol/near",
    "api",
    "server",
    "sdk",
    "adapters",
    "workers/origin",
    "workers/importer",
    "workers/exporter",
    "workers/postgres",
    "workers/purge",
    "workers/link",
    "workers/kubernetes",
    "console",
    "drill",
  ],
} as const;

/** Layers 1–3, which may not use promises. */
const promiseFree = ["base", "protocol/wire", ...layers.cores, ...layers.engines];

/** Layers 1–5 without the platform: the same input gives the same output, on every machine. */
const deterministic = [...promiseFree, ...layers.drivers];

const fileLinesMax = 700;
const functionLinesMax = 70;
const lineLengthMax = 100;

/** `// tidy: flat table, one row per command` above a function or anywhere in a table's file. */
const exemption = /tidy: (?:flat table|hot loop|wiring), \S/;

function isInFolders(file: RepoFile, folders: readonly string[]): boolean {
  return folders.some((folder) => file.path.startsWith(`src/${folder}/`));
}

/** Several rules read each file, and parsing costs more than any of them. */
const parsed = new WeakMap<RepoFile, ts.SourceFile>();

function parse(file: RepoFile): ts.SourceFile {
  const source =
    parsed.get(file) ?? ts.createSourceFile(file.path, file.text, ts.ScriptTarget.ES2023, true);
  parsed.set(file, source);
  return source;
}

function lineOf(source: ts.SourceFile, offset: number): number {
  return source.getLineAndCharacterOfPosition(offset).line + 1;
}

function visit(node: ts.Node, visitor: (node: ts.Node) => void): void {
  visitor(node);
  ts.forEachChild(node, (child) => visit(child, visitor));
}

/** Findings for every node that `check` reports. */
function findNodes(
  file: RepoFile,
  rule: string,
  check: (node: ts.Node, source: ts.SourceFile) => string | undefined,
): Finding[] {
  const source = parse(file);
  const findings: Finding[] = [];
  visit(source, (node) => {
    const message = check(node, source);
    if (message === undefined) return;
    findings.push({ rule, at: `${file.path}:${lineOf(source, node.getStart())}`, message });
  });
  return findings;
}

/** A file must open with a comment that describes its contents. */
export const openingComment: Rule = (file) => {
  const text = file.text.replace(/^#!.*\n/, "").trimStart();
  const comment = /^(?:\/\/.*(?:\n\/\/.*)*|\/\*[\s\S]*?\*\/)/.exec(text)?.[0] ?? "";
  const words = comment.match(/[A-Za-z][\w-]*/g)?.length ?? 0;
  if (words >= 4) return [];
  const message = "open the file with a comment that says what it holds";
  return [{ rule: "opening-comment", at: `${file.path}:1`, message }];
};

/** A marker line for mutants, such as `// ⚑ lease-last`. */
const marker = /^\s*\/\/ ⚑ \S+$/;

/** No file may exceed 700 lines, excluding markers. Split it by responsibility. */
export const fileLength: Rule = (file) => {
  const lines = file.text.split("\n").filter((line) => !marker.test(line)).length - 1;
  if (lines <= fileLinesMax || exemption.test(file.text)) return [];
  const message = `${lines} lines, at most ${fileLinesMax}`;
  return [{ rule: "file-length", at: `${file.path}:${fileLinesMax + 1}`, message }];
};

/** Rejects generic file names. */
export const fileName: Rule = (file) => {
  const name = file.path.slice(file.path.lastIndexOf("/") + 1);
  const vague = /(?:^|[-.])(?:utils?|common|helpers?|managers?|misc|part-?\d+)(?=[-.])/.test(name);
  if (!vague && !/^(?:types|handler|handlers)\.ts$/.test(name)) return [];
  return [{ rule: "file-name", at: file.path, message: "name the file after what it holds" }];
};

/** src/ may contain only the layers' folders, and no loose files. */
export const knownFolder: Rule = (file) => {
  const folders = Object.values(layers).flat();
  const loose = file.path === "src/core-globals.d.ts";
  if (!file.path.startsWith("src/") || loose || isInFolders(file, folders)) return [];
  return [{ rule: "known-folder", at: file.path, message: "not a folder of the architecture" }];
};

/** URLs and module paths cannot be wrapped, and test titles should not be. */
const unbreakable = /:\/\/|\bfrom "/;
const testName = /^\s*(?:(?:it|test|describe)[.\w]*\()?["'`]\w.*["'`](?:, .*|,)$/;

/** No line may exceed 100 characters. */
export const lineLength: Rule = (file) =>
  file.text.split("\n").flatMap((line, index) => {
    const length = [...line].length;
    if (length <= lineLengthMax || unbreakable.test(line)) return [];
    if (!file.path.startsWith("src/") && testName.test(line)) return [];
    const message = `${length} characters, at most ${lineLengthMax}`;
    return [{ rule: "line-length", at: `${file.path}:${index + 1}`, message }];
  });

/** No function may exceed 70 lines, unless a comment marks a flat table, hot loop or wiring. */
export const functionLength: Rule = (file) =>
  findNodes(file, "function-length", (node, source) => {
    if (!ts.isFunctionLike(node) || !("body" in node) || node.body === undefined) return undefined;
    const lines = lineOf(source, node.end) - lineOf(source, node.getStart()) + 1;
    if (lines <= functionLinesMax) return undefined;
    const statement = ts.findAncestor(node, (outer) => ts.isStatement(outer)) ?? node;
    const isExempt = [node, statement].some((outer) =>
      exemption.test(source.text.slice(outer.pos, outer.getStart())),
    );
    return isExempt ? undefined : `${lines} lines, at most ${functionLinesMax}`;
  });

/** Whether an identifier is used as a value, rather than as a type or a declared name. */
function isValueUse(node: ts.Identifier): boolean {
  const { parent } = node;
  if (ts.isTypeReferenceNode(parent) || ts.isQualifiedName(parent)) return false;
  return !("name" in parent && parent.name === node) || ts.isShorthandPropertyAssignment(parent);
}

/** Code below driver/ is synchronous. */
export const noPromise: Rule = (file) => {
  if (!isInFolders(file, promiseFree)) return [];
  return findNodes(file, "no-promise", (node) => {
    if (node.kind === ts.SyntaxKind.AsyncKeyword) return "async below driver/";
    if (ts.isAwaitExpression(node)) return "await below driver/";
    if (node.kind === ts.SyntaxKind.AwaitKeyword) return "await below driver/";
    if (ts.isIdentifier(node) && node.text === "Promise" && isValueUse(node)) {
      return "a promise below driver/";
    }
    return undefined;
  });
};

const nondeterministic = new Set(["Date", "Intl", "WeakRef", "FinalizationRegistry", "globalThis"]);

/** Nothing here may depend on the clock, randomness, garbage collection or the locale. */
export const deterministicOnly: Rule = (file) => {
  if (!isInFolders(file, deterministic)) return [];
  return findNodes(file, "deterministic", (node, source) => {
    if (ts.isPropertyAccessExpression(node)) {
      const called = node.getText(source);
      if (called === "Math.random" || called.startsWith("Atomics.")) return `${called} is banned`;
      if (/^(?:localeCompare|toLocale\w+)$/.test(node.name.text)) {
        return `${node.name.text} depends on the machine's language`;
      }
    }
    if (ts.isIdentifier(node) && nondeterministic.has(node.text) && isValueUse(node)) {
      return `${node.text} is banned`;
    }
    return undefined;
  });
};

/** An assertion's message is built only on failure, since formatting costs more than the check. */
export const cheapAssertion: Rule = (file) =>
  findNodes(file, "cheap-assertion", (node) => {
    if (!ts.isCallExpression(node) || !ts.isIdentifier(node.expression)) return undefined;
    const [, what] = node.arguments;
    const isText = what !== undefined && ts.isTemplateExpression(what);
    return node.expression.text === "assert" && isText
      ? "an assertion's text with numbers in it is a function"
      : undefined;
  });

/** Bans private accessors, since Node.js 20 makes a runtime call for each use. */
export const noPrivateAccessor: Rule = (file) =>
  findNodes(file, "no-private-accessor", (node) =>
    ts.isAccessor(node) && ts.isPrivateIdentifier(node.name)
      ? "a private accessor, not a method"
      : undefined,
  );

/**
 * gRPC clients must use protocol/stream/dialing. The defaults follow proxies and misparse some host
 * names.
 */
export const dialledByName: Rule = (file) =>
  findNodes(file, "dialled-by-name", (node, source) => {
    if (!ts.isNewExpression(node) || node.expression.getText(source) !== "Client") return undefined;
    const target = node.arguments?.[0]?.getText(source) ?? "";
    return target.startsWith("targetOf(") ? undefined : "a gRPC client without targetOf";
  });

const testFunctions = /^(?:it|test|describe|(?:before|after)(?:All|Each))\b/;

/**
 * Results must not depend on machine load: tests use only the timeouts of vitest.config.ts and
 * test/eventually.ts.
 */
export const noOwnTimeLimit: Rule = (file) =>
  findNodes(file, "no-own-time-limit", (node, source) => {
    if (!ts.isCallExpression(node)) return undefined;
    const called = node.expression.getText(source);
    if (called === "vi.waitFor" && file.path !== "test/eventually.ts") return "use eventually()";
    const hasLimit = node.arguments.some(
      (argument, at) =>
        (at > 0 && ts.isNumericLiteral(argument)) ||
        (ts.isObjectLiteralExpression(argument) &&
          argument.properties.some((one) => one.name?.getText(source) === "timeout")),
    );
    return testFunctions.test(called) && hasLimit
      ? "a test has no time limit of its own"
      : undefined;
  });

/** Ports are types, so that no core can depend on an implementation by accident. */
export const portsAreTypes: Rule = (file) => {
  if (!isInFolders(file, ["ports"])) return [];
  const source = parse(file);
  const isType = (statement: ts.Statement): boolean =>
    ts.isInterfaceDeclaration(statement) ||
    ts.isTypeAliasDeclaration(statement) ||
    (ts.isImportDeclaration(statement) &&
      statement.importClause?.phaseModifier === ts.SyntaxKind.TypeKeyword) ||
    (ts.isExportDeclaration(statement) && statement.isTypeOnly);
  return source.statements
    .filter((statement) => !isType(statement))
    .map((statement) => ({
      rule: "ports-are-types",
      at: `${file.path}:${lineOf(source, statement.getStart())}`,
      message: "src/ports holds types only",
    }));
};

/** Machine-specific paths, merge conflict markers and package registry hosts. */
const forbiddenPatterns: readonly (readonly [RegExp, string])[] = [
  [/(?<![\w.$}~-])\/(?:home|root|Users|work|workspace)\/\w/, "a path of one machine"],
  [/^(?:<{7}|>{7}) /m, "a leftover of a merge"],
  // A workspace is resolved to the name of its folder.
  [
    /"resolved"\s*:(?! "\w+")|_auth[T]oken|\bregistry\.[a-z]+\.[a-z]+/,
    "where packages were fetched from",
  ],
];

/** No text file may contain machine-specific strings or conflict markers. */
export const noForeignWords: Rule = (file) =>
  forbiddenPatterns.flatMap(([pattern, message]) => {
    const match = pattern.exec(file.text);
    if (match === null) return [];
    const line = file.text.slice(0, match.index).split("\n").length;
    return [{ rule: "foreign-word", at: `${file.path}:${line}`, message }];
  });
