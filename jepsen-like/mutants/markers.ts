// Markers: comments such as `// ⚑ lease-last` on a line of their own, above the code that enforces
// one rule of the protocol. Mutation tests find the place by that name, even if the code around it
// is renamed.

import ts from "typescript";

/** One marker and the statement, property or operand below it. */
export type Marker = { readonly name: string; readonly node: ts.Node };

const form = /^[ \t]*\/\/ ⚑ ([a-z0-9]+(?:-[a-z0-9]+)*)$/gm;

/** The names of a text's markers, in order. */
export function markerNames(text: string): string[] {
  return [...text.matchAll(form)].map(([, name = ""]) => name);
}

/** The markers of a file, each with the outermost node that begins below it. */
export function markersOf(source: ts.SourceFile): Marker[] {
  const markers: Marker[] = [];
  const visit = (node: ts.Node, outer: number): void => {
    const start = node.getStart(source);
    if (start !== outer) {
      const above = source.text.slice(triviaOf(node), start);
      for (const name of markerNames(above)) markers.push({ name, node });
    }
    ts.forEachChild(node, (child) => visit(child, start));
  };
  ts.forEachChild(source, (node) => visit(node, -1));
  return markers;
}

/** Where the comments above a node may begin; for an `else` that is before the keyword. */
function triviaOf(node: ts.Node): number {
  const { parent } = node;
  const isElse = ts.isIfStatement(parent) && parent.elseStatement === node;
  return isElse ? parent.thenStatement.end : node.pos;
}
