// Templates such as "{id}" or "org:{org_id}", which build a key or tag from the columns of a
// database row, and parse it back.

/** A row's values as text. null is SQL NULL; undefined or missing means unknown. */
export type Row = Readonly<Record<string, string | null | undefined>>;

type Part = { readonly text: string } | { readonly column: string };

/** The maximum number of parses returned for a text, and of steps to find them. */
const parsesMax = 8;
const stepsMax = 1000;

export class Template {
  readonly text: string;
  readonly columns: readonly string[];
  readonly #parts: readonly Part[];

  /** @throws {RangeError} when a brace is unmatched or a key would be ambiguous */
  constructor(text: string) {
    this.text = text;
    this.#parts = parseTemplate(text);
    this.columns = this.#parts.flatMap((part) => ("column" in part ? [part.column] : []));
  }

  /** The text for a row; null when a column is NULL, undefined when one is not known. */
  of(row: Row): string | null | undefined {
    let text = "";
    let isNull = false;
    for (const part of this.#parts) {
      const value = "column" in part ? row[part.column] : part.text;
      if (value === undefined) return undefined;
      if (value === null) isNull = true;
      else text += value;
    }
    return isNull ? null : text;
  }

  /**
   * Parses a text into column values, in order. The result is ambiguous if a value contains a
   * separator, as in "a/b/c" for "{org}/{id}". A row with these values may format differently, so
   * compare the text.
   */
  readings(text: string): readonly (readonly string[])[] {
    const parses: (readonly string[])[] = [];
    let steps = 0;
    const read = (part: number, from: number, values: readonly string[]): void => {
      if (++steps > stepsMax || parses.length >= parsesMax) return;
      const [present, next] = this.#parts.slice(part, part + 2);
      if (present === undefined) {
        if (from === text.length) parses.push(values);
      } else if ("text" in present) {
        if (text.startsWith(present.text, from)) read(part + 1, from + present.text.length, values);
      } else if (next === undefined || "column" in next) {
        read(part + 1, text.length, [...values, text.slice(from)]);
      } else {
        for (let end = text.indexOf(next.text, from); end >= 0 && steps <= stepsMax; ) {
          read(part + 1, end, [...values, text.slice(from, end)]);
          end = text.indexOf(next.text, end + 1);
        }
      }
    };
    read(0, 0, []);
    return parses;
  }

  matches(text: string): boolean {
    return this.readings(text).length > 0;
  }

  /** Whether it matches every text of the other template. */
  covers(other: Template): boolean {
    // No literal has a brace, so only a column can match one.
    return this.matches(other.#parts.map((part) => ("text" in part ? part.text : "{")).join(""));
  }

  /** Whether some text matches both. Columns can absorb everything but the outer literals. */
  overlaps(other: Template): boolean {
    const [start, otherStart] = [literalOf(this.#parts[0]), literalOf(other.#parts[0])];
    const [end, otherEnd] = [literalOf(this.#parts.at(-1)), literalOf(other.#parts.at(-1))];
    const sharesStart = start.startsWith(otherStart) || otherStart.startsWith(start);
    return sharesStart && (end.endsWith(otherEnd) || otherEnd.endsWith(end));
  }
}

function literalOf(part: Part | undefined): string {
  return part !== undefined && "text" in part ? part.text : "";
}

function parseTemplate(template: string): readonly Part[] {
  const parts: Part[] = [];
  const pieces = /\{([^{}]+)\}|([^{}]+)|[{}]/gu;
  for (const [piece, column, text] of template.matchAll(pieces)) {
    if (text !== undefined) parts.push({ text });
    else if (column === undefined) throw new RangeError(`"${template}" has an unmatched ${piece}`);
    else {
      const before = parts.at(-1);
      if (before !== undefined && "column" in before) {
        const both = `{${before.column}} and {${column}}`;
        throw new RangeError(`"${template}" needs a separator between ${both}`);
      }
      parts.push({ column });
    }
  }
  if (!parts.some((part) => "column" in part)) {
    throw new RangeError(`template "${template}" must contain a column, such as "{id}"`);
  }
  return parts;
}
