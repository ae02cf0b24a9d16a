// The source edits with which mutation tests inject a bug at a marked place. Most are structural,
// such as removing a statement or an operand, so that renaming does not break them.

import ts from "typescript";

/** An edit to the marked code. */
export type Change =
  | { readonly kind: "drop" }
  | { readonly kind: "value"; readonly text: string }
  | { readonly kind: "without"; readonly operands: readonly number[]; readonly of: number }
  | { readonly kind: "arm"; readonly arm: "whenTrue" | "whenFalse" }
  | { readonly kind: "replace"; readonly text: string; readonly by: string }
  | { readonly kind: "add"; readonly text: string; readonly where: "before" | "behind" };

/** Removes the marked statement, property or operand. */
export const dropped: Change = { kind: "drop" };

/** The marked condition or value is always true. */
export const alwaysTrue: Change = { kind: "value", text: "true" };

/** The marked condition or value is always false. */
export const alwaysFalse: Change = { kind: "value", text: "false" };

/** The marked code's only `a ? b : c` is always b. */
export const whenTrueOnly: Change = { kind: "arm", arm: "whenTrue" };

/** The marked code's only `a ? b : c` is always c. */
export const whenFalseOnly: Change = { kind: "arm", arm: "whenFalse" };

/** Replaces the expression that the marked code tests, returns, assigns or iterates over. */
export function valued(text: string): Change {
  return { kind: "value", text };
}

/**
 * Removes operands of the marked code's only chain of `&&`, `||` and `??`. They are counted from 1
 * in reading order, through parentheses; `of` is the expected count, which detects an added
 * operand.
 */
export function without(operands: number | readonly number[], { of }: { of: number }): Change {
  return { kind: "without", operands: [operands].flat(), of };
}

/** Replaces a part of the marked code that must occur in it exactly once. */
export function replaced(text: string, by: string): Change {
  return { kind: "replace", text, by };
}

/** Adds code after the marked statement or property. */
export function followedBy(text: string): Change {
  return { kind: "add", text, where: "behind" };
}

/** Adds code before the marked statement. */
export function precededBy(text: string): Change {
  return { kind: "add", text, where: "before" };
}

/** A replacement in a text. */
type Edit = { readonly start: number; readonly end: number; readonly text: string };

/**
 * The whole source with one change at a marked node.
 * @throws {Error} unless the change matches exactly one location in the node
 */
export function applyChange(source: ts.SourceFile, node: ts.Node, change: Change): string {
  const { start, end, text } = editOf(source, node, change);
  return source.text.slice(0, start) + text + source.text.slice(end);
}

function editOf(source: ts.SourceFile, node: ts.Node, change: Change): Edit {
  const put = (at: ts.Node, text: string) => ({ start: at.getStart(source), end: at.end, text });
  switch (change.kind) {
    case "drop":
      return dropOf(source, node);
    case "value":
      return put(expressionOf(node), change.text);
    case "without": {
      const chain = onlyOne(outermost(headOf(node), isChain), "a chain of && and ||");
      const operands = operandsOf(chain);
      if (operands.length !== change.of) {
        throw new Error(`there are ${operands.length} operands, not ${change.of}`);
      }
      const removed = new Set(change.operands.map((at) => operands[at - 1]));
      return put(chain, withoutOperands(source, chain, removed) ?? "true");
    }
    case "arm": {
      const choice = onlyOne(outermost(headOf(node), ts.isConditionalExpression), "a ? b : c");
      return put(choice, choice[change.arm].getText(source));
    }
    case "replace": {
      const parts = node.getText(source).split(change.text);
      if (parts.length !== 2) {
        throw new Error(`"${change.text}" occurs ${parts.length - 1} times in it, not once`);
      }
      return put(node, parts.join(change.by));
    }
    case "add": {
      const at = change.where === "before" ? node.getStart(source) : node.end;
      const text = ts.isStatement(node) ? ` ${change.text} ` : `, ${change.text}`;
      return { start: at, end: at, text };
    }
  }
}

/** A dropped statement becomes an empty one, since it may be the body of an `if`. */
function dropOf(source: ts.SourceFile, node: ts.Node): Edit {
  const start = node.getStart(source);
  if (ts.isStatement(node)) return { start, end: node.end, text: ";" };
  const { parent } = node;
  if (ts.isBinaryExpression(parent) && isChain(parent)) {
    const other = parent.left === node ? parent.right : parent.left;
    return { start: parent.getStart(source), end: parent.end, text: other.getText(source) };
  }
  if (!ts.isObjectLiteralElement(node)) throw new Error("it is no statement, property or operand");
  const comma = source.text[node.end] === "," ? 1 : 0;
  return { start, end: node.end + comma, text: "" };
}

/** The expression of a statement or property. */
function expressionOf(node: ts.Node): ts.Node {
  if (ts.isExpressionStatement(node)) {
    const { expression } = node;
    const isAssignment =
      ts.isBinaryExpression(expression) &&
      expression.operatorToken.kind === ts.SyntaxKind.EqualsToken;
    if (isAssignment) return expression.right;
  } else if (ts.isVariableStatement(node)) {
    const [declaration] = node.declarationList.declarations;
    if (declaration?.initializer !== undefined) return declaration.initializer;
  } else if (ts.isPropertyAssignment(node)) {
    return node.initializer;
  } else if (ts.isStatement(node) && "expression" in node) {
    return node.expression as ts.Expression;
  }
  throw new Error("no expression to replace");
}

/** For a statement with a body, the part before the body; otherwise all of it. */
function headOf(node: ts.Node): ts.Node {
  if (ts.isIfStatement(node) || ts.isWhileStatement(node) || ts.isForOfStatement(node)) {
    return node.expression;
  }
  return node;
}

function isChain(node: ts.Node): node is ts.BinaryExpression {
  return (
    ts.isBinaryExpression(node) &&
    [
      ts.SyntaxKind.AmpersandAmpersandToken,
      ts.SyntaxKind.BarBarToken,
      ts.SyntaxKind.QuestionQuestionToken,
    ].includes(node.operatorToken.kind)
  );
}

/** The outermost nodes of a kind. */
function outermost<N extends ts.Node>(node: ts.Node, is: (node: ts.Node) => node is N): N[] {
  if (is(node)) return [node];
  const matches: N[] = [];
  ts.forEachChild(node, (child) => {
    matches.push(...outermost(child, is));
  });
  return matches;
}

function onlyOne<N>(matches: readonly N[], what: string): N {
  const [first] = matches;
  if (first === undefined || matches.length > 1) {
    throw new Error(`found ${matches.length} matches for ${what}; expected one`);
  }
  return first;
}

function operandsOf(node: ts.Expression): ts.Expression[] {
  const inner = ts.isParenthesizedExpression(node) ? node.expression : node;
  if (!isChain(inner)) return [node];
  return [...operandsOf(inner.left), ...operandsOf(inner.right)];
}

/** The text of a chain without some operands; undefined when none is left. */
function withoutOperands(
  source: ts.SourceFile,
  node: ts.Expression,
  removed: ReadonlySet<ts.Expression | undefined>,
): string | undefined {
  if (removed.has(node)) return undefined;
  const inner = ts.isParenthesizedExpression(node) ? node.expression : node;
  if (!isChain(inner)) return node.getText(source);
  const left = withoutOperands(source, inner.left, removed);
  const right = withoutOperands(source, inner.right, removed);
  if (left === undefined || right === undefined) return left ?? right;
  const text = `${left} ${inner.operatorToken.getText(source)} ${right}`;
  return inner === node ? text : `(${text})`;
}
