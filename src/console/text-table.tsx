// A table of text. On a narrow screen, each row becomes a labelled block.

import type { ComponentChildren } from "preact";

type TextTableProps = {
  readonly heads: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[];
};

export function TextTable({ heads, rows }: TextTableProps) {
  return (
    <div class="table">
      <table class="rows texts">
        <thead>
          <tr>
            {heads.map((head) => (
              <th key={head}>{head}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {[...rows.entries()].map(([position, row]) => (
            <tr key={position}>
              {heads.map((head, at) => (
                <td key={head} data-name={head}>
                  {row[at]}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
