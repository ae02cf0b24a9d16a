// The texts by which a worker recognizes its replication slot. A worker without a slot flushes the
// mapped namespaces, so adding a line that resolves an ambiguous mapping must not hide the slot.

import { coerceBoolean } from "../../sdk/worker-options.js";

type Mapping = Readonly<Record<string, unknown>>;
type Tables = Readonly<Record<string, Mapping | readonly Mapping[]>>;

/** Receives an optional line and its position among those of all tables. */
type LineFilter = (field: string, at: number) => boolean;

const optionalLines = ["source", "on_delete"];
/** The lines from this position on are tried together, since each one doubles the texts. */
const lastSeparateLine = 9;

/**
 * The first text names a new slot. It keeps `source`, since moving that line changes the items. The
 * others are those that the file had before some of its optional lines were added.
 * @param tables verbatim, as in the names of existing slots
 */
export function mappingTextsOf(
  publication: string,
  tables: Tables | undefined,
  queries: unknown,
): readonly string[] {
  const textWith = (isKept: LineFilter): string =>
    JSON.stringify(
      [publication, tables && withLines(tables, isKept), ...(queries ? [queries] : [])],
      (field, value: unknown) => (field === "follow" ? coerceBoolean(value) : value),
    );
  let lines = 0;
  const first = textWith((field) => {
    lines++;
    return field === "source";
  });
  const subsets = 2 ** Math.min(lines, lastSeparateLine + 1);
  const earlier = Array.from({ length: subsets }, (_, subset) =>
    textWith((_field, at) => (subset & (1 << Math.min(at, lastSeparateLine))) !== 0),
  );
  return [...new Set([first, ...earlier])];
}

function withLines(tables: Tables, isKept: LineFilter): Tables {
  let at = 0;
  const filter = (mapping: Mapping): Mapping =>
    Object.fromEntries(
      Object.entries(mapping).filter(([field]) =>
        optionalLines.includes(field) ? isKept(field, at++) : field !== "only_copies",
      ),
    );
  return Object.fromEntries(
    Object.entries(tables).map(([name, one]) => [
      name,
      Array.isArray(one) ? one.map(filter) : filter(one as Mapping),
    ]),
  );
}
