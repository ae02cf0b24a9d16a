// The SDK's public API as the compiler sees it: one line per name, with its type. Each union member
// has its own line, so that widening a type only adds lines.
import { join } from "node:path";
import ts from "typescript";

const { NoTruncation, UseSingleQuotesForStringLiteralType } = ts.TypeFormatFlags;
const format = NoTruncation | UseSingleQuotesForStringLiteralType;

/** The module that programs import, and its source. */
const entries = { holdfast: "src/sdk/index.ts", "holdfast/testing": "src/sdk/testing.ts" };

/** The lines of the library whose sources are below `home`. */
export function linesOfLibrary(home: string): string[] {
  const config = ts.readConfigFile(join(home, "tsconfig.json"), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config.config, ts.sys, home);
  const paths = Object.values(entries).map((entry) => join(home, entry));
  const program = ts.createProgram(paths, options);
  const surface = new Surface(program.getTypeChecker(), join(home, "src"));
  for (const [name, entry] of Object.entries(entries)) {
    const module = program.getSourceFile(join(home, entry));
    if (module === undefined) throw new Error(`${entry} is missing`);
    surface.add(name, module);
  }
  return surface.lines();
}

class Surface {
  readonly #checker: ts.TypeChecker;
  readonly #sourceRoot: string;
  readonly #lines = new Set<string>();
  /** Referenced types are part of the interface even if they are not exported. */
  readonly #visited = new Set<ts.Symbol>();
  readonly #queue: ts.Symbol[] = [];

  constructor(checker: ts.TypeChecker, sourceRoot: string) {
    this.#checker = checker;
    this.#sourceRoot = sourceRoot;
  }

  /** Adds what a module exports. */
  add(name: string, module: ts.SourceFile): void {
    const symbol = this.#checker.getSymbolAtLocation(module);
    if (symbol === undefined) throw new Error(`${module.fileName} exports nothing`);
    for (const exported of this.#checker.getExportsOfModule(symbol)) {
      this.#lines.add(`${name} exports ${exported.name}`);
      this.#enqueue(exported);
      this.#addValue(exported);
    }
  }

  lines(): string[] {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      this.#addType(next);
    }
    return [...this.#lines].sort();
  }

  #resolveAlias(symbol: ts.Symbol): ts.Symbol {
    const isAlias = (symbol.flags & ts.SymbolFlags.Alias) !== 0;
    return isAlias ? this.#checker.getAliasedSymbol(symbol) : symbol;
  }

  #isOwn(symbol: ts.Symbol | undefined): boolean {
    const files = symbol?.declarations?.map((one) => one.getSourceFile().fileName) ?? [];
    return files.some((file) => file.startsWith(this.#sourceRoot));
  }

  /** Queues a type of this project, to be described once. */
  #enqueue(alias: ts.Symbol): void {
    const symbol = this.#resolveAlias(alias);
    if (
      !this.#isOwn(symbol) ||
      (symbol.flags & ts.SymbolFlags.Type) === 0 ||
      this.#visited.has(symbol)
    )
      return;
    if ((symbol.flags & ts.SymbolFlags.TypeParameter) !== 0 || symbol.name === "__type") return;
    this.#visited.add(symbol);
    this.#queue.push(symbol);
  }

  /** A function, constant or class that can be used as a value. */
  #addValue(exported: ts.Symbol): void {
    const symbol = this.#resolveAlias(exported);
    const isTypeOnly = exported.declarations?.some(
      (one) => ts.isExportSpecifier(one) && (one.isTypeOnly || one.parent.parent.isTypeOnly),
    );
    if (isTypeOnly || (symbol.flags & ts.SymbolFlags.Value) === 0) return;
    const type = this.#checker.getTypeOfSymbol(symbol);
    const [call] = type.getCallSignatures();
    for (const construct of type.getConstructSignatures())
      this.#addSignature(`new ${symbol.name}`, construct);
    if (call !== undefined) this.#addSignature(symbol.name, call);
    else if (type.getConstructSignatures().length === 0) this.#addTyped(`${symbol.name}:`, type);
  }

  #addType(symbol: ts.Symbol): void {
    const type = this.#checker.getDeclaredTypeOfSymbol(symbol);
    const parts = type.isUnion() ? type.types : [type];
    parts.forEach((part, at) => {
      const name = parts.length > 1 ? `${symbol.name}[${at}]` : symbol.name;
      const isForeign = part.getSymbol() !== undefined && !this.#isOwn(part.getSymbol());
      if (isShape(part) && !isForeign) this.#addMembers(name, part);
      else this.#lines.add(`${symbol.name} = ${this.#text(part)}`);
    });
  }

  #addMembers(name: string, type: ts.Type): void {
    for (const signature of type.getCallSignatures()) this.#addSignature(name, signature);
    for (const member of type.getProperties()) {
      if (member.name.startsWith("__@") || isHidden(member)) continue;
      const memberType = this.#checker.getTypeOfSymbol(member);
      const isOptional = (member.flags & ts.SymbolFlags.Optional) !== 0;
      const calls = isOptional ? [] : memberType.getCallSignatures();
      const path = `${name}.${member.name}`;
      for (const call of calls) this.#addSignature(path, call);
      if (calls.length === 0) this.#addTyped(`${path}${isOptional ? "?" : ""}`, memberType);
    }
  }

  #addSignature(name: string, signature: ts.Signature): void {
    signature.getParameters().forEach((parameter, at) => {
      const { valueDeclaration: declaration } = parameter;
      const isOptional =
        declaration !== undefined &&
        ts.isParameter(declaration) &&
        this.#checker.isOptionalParameter(declaration);
      const type = this.#checker.getTypeOfSymbol(parameter);
      this.#addTyped(`${name}(${at + 1}${isOptional ? "?" : ""})`, type);
    });
    this.#addTyped(`${name}()`, signature.getReturnType());
  }

  /** A line for each alternative of the type; anonymous types are described inline. */
  #addTyped(name: string, type: ts.Type): void {
    const isNamed = type.aliasSymbol !== undefined;
    const element =
      this.#checker.isArrayType(type) && this.#checker.getTypeArguments(type as never)[0];
    if (!isNamed && type.isUnion() && !isBoolean(type)) {
      // An optional field is implicitly undefined, so that is not listed.
      const isOptional = /\?\)?$/.test(name);
      const isListed = (one: ts.Type) => !isOptional || (one.flags & ts.TypeFlags.Undefined) === 0;
      for (const one of type.types.filter(isListed)) this.#addTyped(name, one);
    } else if (!isNamed && element && isAnonymous(element)) this.#addTyped(`${name}[]`, element);
    else if (isAnonymous(type)) this.#addMembers(name, type);
    else {
      this.#enqueueAll(type, 0);
      const isBooleanLiteral = (type.flags & ts.TypeFlags.BooleanLiteral) !== 0;
      this.#lines.add(`${name}: ${isBooleanLiteral ? "boolean" : this.#text(type)}`);
    }
  }

  #enqueueAll(type: ts.Type, depth: number): void {
    if (depth > 4) return;
    const symbols = [type.aliasSymbol, type.getSymbol()];
    for (const symbol of symbols) if (symbol !== undefined) this.#enqueue(symbol);
    const parts = type.isUnionOrIntersection() ? type.types : [];
    const isReference = (type.flags & ts.TypeFlags.Object) !== 0 && "target" in type;
    const inner = isReference ? this.#checker.getTypeArguments(type as ts.TypeReference) : [];
    for (const one of [...parts, ...inner, ...(type.aliasTypeArguments ?? [])]) {
      this.#enqueueAll(one, depth + 1);
    }
  }

  #text(type: ts.Type): string {
    return this.#checker.typeToString(type, undefined, format).replace(/\s+/g, " ");
  }
}

function isHidden(member: ts.Symbol): boolean {
  const hidden = ts.ModifierFlags.Private | ts.ModifierFlags.Protected;
  return (member.declarations ?? []).some((one) => {
    const isPrivateName = ts.isClassElement(one) && one.name && ts.isPrivateIdentifier(one.name);
    return isPrivateName || (ts.getCombinedModifierFlags(one) & hidden) !== 0;
  });
}

/** Whether its members are part of the API, unlike those of a branded number or string. */
function isShape(type: ts.Type): boolean {
  if (type.isIntersection()) return type.types.every(isShape);
  return (type.flags & ts.TypeFlags.Object) !== 0;
}

/** Whether it is an anonymous object type other than a function. */
function isAnonymous(type: ts.Type): boolean {
  if (type.aliasSymbol !== undefined || !isShape(type)) return false;
  if (type.isIntersection()) return true;
  return type.getSymbol()?.name === "__type" && type.getCallSignatures().length === 0;
}

/** Needed because the compiler represents boolean as a union of true and false. */
function isBoolean(type: ts.Type): boolean {
  return (type.flags & ts.TypeFlags.Boolean) !== 0;
}
