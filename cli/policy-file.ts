// Reads and writes policies (declarative settings, namespaces and roles) as YAML. The reader walks
// the syntax tree, so that every problem has a line number, even behind an alias or a merge key.

import {
  Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  visit,
} from "yaml";
import { canonicalName } from "../src/model/namespace-schema.js";
import { type Policy, parsePolicy, type SettingTexts } from "../src/model/policy.js";
import { unitProblems } from "../src/model/setting-units.js";
import { type Grant, isRole, namespacesByRole, roles } from "../src/model/user.js";
import { UsageError } from "./exit-code.js";
import { tooDeepLine, tooDeepText, yamlDepthMax } from "./yaml-depth.js";

/** A value of the document, and the line of its key. */
type Entry = { readonly node: unknown; readonly line: number };
type Entries = ReadonlyMap<string, Entry>;

const sections: readonly string[] = ["cluster", "namespaces", "users"];
const problemsShownMax = 10;

export class PolicyFile {
  readonly policy: Policy;
  readonly #name: string;
  readonly #counter = new LineCounter();
  /** Line numbers by path, such as "namespaces.orders.max_bytes". */
  readonly #lines = new Map<string, number>();
  readonly #aliasTargets = new Map<unknown, unknown>();
  /** Each mapping is merged once, so nested aliases cannot multiply the work. */
  readonly #mappings = new Map<unknown, Entries | "merging">();

  /** @throws {UsageError} with the file name and line of the problems */
  constructor({ name, text }: { readonly name: string; readonly text: string }) {
    this.#name = name;
    // The failsafe schema keeps scalars as written: a namespace called 007 does not become 7.
    const options = { schema: "failsafe", prettyErrors: false, lineCounter: this.#counter };
    const deepLine = tooDeepLine(text);
    if (deepLine !== undefined) this.#fail(deepLine, tooDeepText);
    const document = parseDocument(text, options);
    for (const { code, message, pos } of document.errors) {
      const hint = code === "BAD_ALIAS" ? '; write * in quotes, as "*"' : "";
      const problem = code === "MULTIPLE_DOCS" ? "expected a single document" : message + hint;
      const { line } = this.#counter.linePos(pos[0]);
      this.#fail(line, `invalid YAML: ${problem}`);
    }
    if (isNull(document.contents)) this.#fail(1, "the file is empty");
    this.#resolveAliases(document);
    this.policy = this.#readPolicy({ node: document.contents, line: 1 });
    const problems = parsePolicy(this.policy).problems.slice(0, problemsShownMax);
    if (problems.length > 0)
      throw new UsageError(problems.map((one) => this.locate(one)).join("; "));
  }

  /** Adds the file name and line to a message that starts with a path of the policy. */
  locate(message: string): string {
    const path = message.slice(0, message.indexOf(": ")).split(".");
    for (; path.length > 0; path.pop()) {
      const line = this.#lines.get(path.join("."));
      if (line !== undefined) return `${this.#name}, line ${line}: ${message}`;
    }
    return message;
  }

  #resolveAliases(document: Document): void {
    const anchors = new Map<string, unknown>();
    visit(document, {
      Node: (_key, node) => {
        if (!isAlias(node)) anchors.set(node.anchor ?? "", node);
        else if (anchors.has(node.source)) this.#aliasTargets.set(node, anchors.get(node.source));
        else this.#fail(this.#lineOf(node), `alias *${node.source} has no anchor before it`);
      },
    });
  }

  #readPolicy(root: Entry): Policy {
    const entries = this.#readMapping("the document", root);
    for (const [name, { line }] of entries) {
      if (sections.includes(name) || name.startsWith("x-")) continue;
      this.#fail(line, `unknown section "${name}"; expected ${sections.join(", ")}`);
    }
    // A heading without a value may be all that is left of a section, so it must not prune.
    const [cluster, namespaces, users] = sections.map((name) => {
      return isNull(entries.get(name)?.node) ? undefined : entries.get(name);
    });
    return {
      cluster: cluster && this.#readSettings("cluster", cluster),
      namespaces:
        namespaces &&
        Array.from(this.#readMapping("namespaces", namespaces), ([name, entry]) => {
          return { name, settings: this.#readSettings(`namespaces.${name}`, entry) };
        }),
      users:
        users &&
        Array.from(this.#readMapping("users", users), ([name, entry]) => {
          return { name, grants: this.#readGrants(`users.${name}`, entry) };
        }),
    };
  }

  #readSettings(path: string, entry: Entry): SettingTexts {
    const settings = Array.from(this.#readMapping(path, entry), ([name, value]) => {
      const text = this.#readScalar(`${path}.${canonicalName(name)}`, value);
      for (const problem of unitProblems({ [name]: text })) {
        this.#fail(value.line, `${path}.${problem}`);
      }
      return [name, text];
    });
    return Object.fromEntries(settings);
  }

  #readGrants(path: string, entry: Entry): Grant[] {
    return [...this.#readMapping(path, entry)].flatMap(([role, value]) => {
      if (!isRole(role)) {
        this.#fail(value.line, `${path}: unknown role "${role}"; expected ${roles.join(", ")}`);
      }
      return this.#readItems(value).map((item) => {
        return { role, namespaces: this.#readScalar(`${path}.${role}`, item) };
      });
    });
  }

  #readMapping(path: string, { node, line }: Entry, depth = 0): Entries {
    if (depth > yamlDepthMax) this.#fail(line, `${path}: in its merges, ${tooDeepText}`);
    if (!this.#lines.has(path)) this.#lines.set(path, line);
    if (isNull(node)) return new Map();
    if (!isMap(node)) this.#fail(line, `${path}: expected a mapping of the form "name: value"`);
    const cached = this.#mappings.get(node);
    if (cached === "merging") this.#fail(line, `${path}: a mapping cannot be merged into itself`);
    if (cached !== undefined) return cached;
    this.#mappings.set(node, "merging");
    const entries = new Map<string, Entry>();
    for (const { key, value } of node.items) {
      if (!isScalar(key)) this.#fail(this.#lineOf(key), `${path}: expected a name`);
      const entry = { node: this.#aliasTargets.get(value) ?? value, line: this.#lineOf(key) };
      if (key.source !== "<<") entries.set(String(key.value), entry);
      else {
        const merged = this.#readItems(entry).flatMap((item) => [
          ...this.#readMapping(path, item, depth + 1),
        ]);
        for (const [name, inherited] of merged) entries.set(name, entries.get(name) ?? inherited);
      }
    }
    this.#mappings.set(node, entries);
    return entries;
  }

  /** The items of a sequence. Any other value counts as a sequence of one. */
  #readItems({ node, line }: Entry): Entry[] {
    const items = isSeq(node) ? node.items : [node];
    return items.map((item) => ({ node: this.#aliasTargets.get(item) ?? item, line }));
  }

  #readScalar(path: string, { node, line }: Entry): string {
    this.#lines.set(path, line);
    if (!isScalar(node) || isNull(node)) this.#fail(line, `${path}: expected a single value`);
    return String(node.value);
  }

  #lineOf(node: unknown): number {
    return this.#counter.linePos(isNode(node) ? (node.range?.[0] ?? 0) : 0).line;
  }

  #fail(line: number, problem: string): never {
    throw new UsageError(`${this.#name}, line ${line}: ${problem}`);
  }
}

function isNull(node: unknown): boolean {
  if (!isScalar(node)) return node === null;
  return node.type === "PLAIN" && /^(?:|~|null)$/.test(node.source ?? "");
}

/** The policy in the structure of the file. */
export function policyRecord({ cluster = {}, namespaces = [], users }: Policy): object {
  const roleLists = users?.map(({ name, grants }) => {
    return [name, Object.fromEntries(namespacesByRole(grants))];
  });
  return {
    cluster: toScalars(cluster),
    namespaces: Object.fromEntries(
      namespaces.map(({ name, settings }) => [name, toScalars(settings)]),
    ),
    ...(roleLists && { users: Object.fromEntries(roleLists) }),
  };
}

/** Formats a policy as YAML that YAML 1.1 parsers, such as Helm's, read identically. */
export function policyYaml(policy: Policy): string {
  const document = new Document(policyRecord(policy), { compat: "yaml-1.1" });
  visit(document, {
    Seq: (_key, list) => {
      list.flow = true;
    },
  });
  return document.toString({ flowCollectionPadding: false });
}

/** Writes numbers and booleans without quotes. */
function toScalars(settings: SettingTexts): object {
  const entries = Object.entries(settings).map(([name, text]) => {
    if (name.startsWith("auto_")) return [name, text === "on"];
    return [name, /^(?:true|false|0|[1-9]\d{0,14})$/.test(text) ? JSON.parse(text) : text];
  });
  return Object.fromEntries(entries);
}
