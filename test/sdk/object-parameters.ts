// Asks the compiler for every parameter of the package's public API that takes an object of named
// fields, so that a test of all of them cannot miss a new one.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { repoRoot } from "../tooling/scratch.js";

export type ObjectParameter = {
  /** An entry point such as "./fetch", or a class. */
  readonly owner: string;
  /** The exported function, class or static method, or the method. */
  readonly name: string;
  /** A plausible value for each parameter of the signature. */
  readonly samples: readonly unknown[];
  readonly at: number;
  /** The fields that lead to a nested object. "0" is the element of an array. */
  readonly path: readonly string[];
};

type Manifest = { exports: Record<string, { types?: string; import?: { types: string } }> };

/** The source file of each entry point. */
export function entryPoints(): Map<string, string> {
  const { exports }: Manifest = JSON.parse(readFileSync(join(repoRoot, "package.json"), "utf8"));
  const entries = new Map<string, string>();
  for (const [name, one] of Object.entries(exports)) {
    const types = one.import?.types ?? one.types;
    if (types) entries.set(name, join(repoRoot, types.replace(/^\.\/dist|\.d(?=\.ts$)/g, "")));
  }
  return entries;
}

export function objectParameters(): ObjectParameter[] {
  const config = ts.readConfigFile(join(repoRoot, "tsconfig.json"), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config.config, ts.sys, repoRoot);
  const entries = entryPoints();
  const program = ts.createProgram([...entries.values()], options);
  const checker = program.getTypeChecker();
  const found: ObjectParameter[] = [];
  const add = (owner: string, name: string, signatures: readonly ts.Signature[]): void => {
    for (const signature of signatures.filter(({ declaration }) => !isInternal(declaration))) {
      const types = signature.parameters.map((one) => checker.getTypeOfSymbol(one));
      const samples = types.map((type) => sampleOf(checker, type));
      for (const [at, type] of types.entries()) {
        for (const path of objectsIn(checker, type, [])) {
          found.push({ owner, name, samples, at, path });
        }
      }
    }
  };
  for (const [entry, file] of entries) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(file) as ts.Node);
    for (const exported of checker.getExportsOfModule(module as ts.Symbol)) {
      const isAlias = exported.flags & ts.SymbolFlags.Alias;
      const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
      if (!(symbol.flags & ts.SymbolFlags.Value) || isInternal(symbol.valueDeclaration)) continue;
      const type = checker.getTypeOfSymbol(symbol);
      add(entry, exported.name, [...type.getCallSignatures(), ...type.getConstructSignatures()]);
      if (!(symbol.flags & ts.SymbolFlags.Class)) continue;
      for (const member of type.getProperties().filter(isOwn)) {
        const signatures = checker.getTypeOfSymbol(member).getCallSignatures();
        add(entry, `${symbol.name}.${member.name}`, signatures);
      }
      for (const member of checker.getDeclaredTypeOfSymbol(symbol).getProperties()) {
        if (member.name.includes("#") || !isOwn(member)) continue;
        add(symbol.name, member.name, checker.getTypeOfSymbol(member).getCallSignatures());
      }
    }
  }
  return found;
}

function isInternal(node: ts.Declaration | undefined): boolean {
  if (node === undefined) return false;
  if (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private) return true;
  return ts.getJSDocTags(node).some((tag) => tag.tagName.text === "internal");
}

function isOwn({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some((one) => one.getSourceFile().fileName.startsWith(join(repoRoot, "src")));
}

/** Objects with a required function, such as codecs and clients, are not written by hand. */
function objectsIn(
  checker: ts.TypeChecker,
  type: ts.Type,
  path: readonly string[],
): (readonly string[])[] {
  if (type.isUnion()) return type.types.flatMap((one) => objectsIn(checker, one, path));
  if (checker.isArrayType(type)) {
    const [element] = checker.getTypeArguments(type as ts.TypeReference);
    return element ? objectsIn(checker, element, [...path, "0"]) : [];
  }
  const members = type.getProperties();
  const isRequiredFunction = (one: ts.Symbol): boolean =>
    checker.getTypeOfSymbol(one).getCallSignatures().length > 0;
  if (members.length === 0 || !members.every(isOwn) || members.some(isRequiredFunction)) return [];
  const nested = members.flatMap((one) =>
    objectsIn(checker, checker.getTypeOfSymbol(one), [...path, one.name]),
  );
  return [path, ...nested];
}

function sampleOf(checker: ts.TypeChecker, type: ts.Type): unknown {
  const parts = type.isUnion() ? type.types : [type];
  const has = (flags: ts.TypeFlags): boolean => parts.some((one) => one.flags & flags);
  if (has(ts.TypeFlags.StringLike | ts.TypeFlags.TypeParameter)) return "default";
  if (has(ts.TypeFlags.NumberLike)) return 1;
  if (parts.some((one) => one.getCallSignatures().length > 0)) return () => "loaded";
  if (parts.some((one) => one.getSymbol()?.name === "Iterable")) return [["default", "new"]];
  return parts.some((one) => checker.isArrayType(one)) ? ["default"] : {};
}
