// Generates a codec for each frequently used message schema (a shape; see schema.ts). One loop that
// serves all shapes sees every object layout, so V8 looks each field up by name; generated code
// sees one layout. The generated text contains only field names from our own descriptions, never
// data.

import type { FieldCodec, FieldRow, ShapeCompiler, SparseCodec, SparseRow } from "./schema.js";

/** Returns undefined where the process forbids code generation; the shape then keeps its loop. */
function evaluate<Codec>(rows: readonly FieldRow[], methods: string): Codec | undefined {
  const constants = rows.map(
    (_, i) => `const { write: w${i}, read: r${i}, wrong: c${i}, usual: u${i} } = rows[${i}];`,
  );
  try {
    return new Function("rows", `"use strict"; ${constants.join("")} return { ${methods} };`)(rows);
  } catch (error) {
    if (error instanceof EvalError) return undefined;
    throw error;
  }
}

/** Joins one piece of code per field. `name` is a string literal. */
function emitPerField<Row extends FieldRow>(
  rows: readonly Row[],
  code: (name: string, i: number, row: Row) => string,
): string {
  return rows.map((row, i) => code(JSON.stringify(row.name), i, row)).join("\n");
}

function validatorCode(rows: readonly FieldRow[]): string {
  const checks = emitPerField(rows, (name, i, { wrong }) =>
    wrong ? `if ((why = c${i}(v[${name}])) !== undefined) return ${name} + " " + why;` : "",
  );
  return `wrong(v) { let why; ${checks} }`;
}

function struct(rows: readonly FieldRow[]): FieldCodec | undefined {
  return evaluate(
    rows,
    `write(w, v) { ${emitPerField(rows, (name, i) => `w${i}(w, v[${name}]);`)} },
    read(r) { return { ${emitPerField(rows, (name, i) => `${name}: r${i}(r),`)} }; },
    readInto(r, v) { ${emitPerField(rows, (name, i) => `v[${name}] = r${i}(r);`)} return v; },
    ${validatorCode(rows)}`,
  );
}

function sparse(rows: readonly SparseRow[]): SparseCodec | undefined {
  const bits = emitPerField(rows, (name, i, { bit, usual }) => {
    const differs = Array.isArray(usual) ? "x.length > 0" : `x !== u${i}`;
    return `if ((x = v[${name}]) !== undefined && ${differs}) bits |= ${bit};`;
  });
  const writes = emitPerField(rows, (name, i, { bit, isBit }) =>
    isBit ? "" : `if (bits & ${bit}) w${i}(w, v[${name}]);`,
  );
  const reads = emitPerField(
    rows,
    (name, i, { bit, isBit }) => `v[${name}] = bits & ${bit} ? ${isBit || `r${i}(r)`} : u${i};`,
  );
  return evaluate(
    rows,
    `bitsOf(v) { let x, bits = 0; ${bits} return bits; },
    write(w, v, bits) { ${writes} },
    readInto(r, v, bits) { ${reads} return v; },
    ${validatorCode(rows)}`,
  );
}

export const shapeCompiler: ShapeCompiler = { struct, sparse };
