// The template of a report page: one self-contained HTML file with its style, data and script.

import { readFileSync } from "node:fs";

/** A page's parts; `main` is HTML, everything else is text. */
export type PageParts = {
  readonly title: string;
  readonly main: string;
  /** The data for the script; embedded as JSON. */
  readonly data?: unknown;
};

/** Escapes text for HTML or a quoted attribute. */
export function escapeHtml(text: string): string {
  return text
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;")
    .replaceAll("'", "&#39;");
}

export function pageText({ title, main, data }: PageParts): string {
  return [
    "<!doctype html>",
    '<html lang="en">',
    "<head>",
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    `<meta http-equiv="Content-Security-Policy" content="${policy}">`,
    `<title>${escapeHtml(title)}</title>`,
    `<style>\n${partText("page.css")}</style>`,
    "</head>",
    "<body>",
    `<h1>${escapeHtml(title)}</h1>`,
    main,
    ...(data === undefined ? [] : scripts(data)),
    "</body>",
    "</html>",
    "",
  ].join("\n");
}

/** Forbids loading anything. */
const policy = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'";

function scripts(data: unknown): string[] {
  return [
    `<script type="application/json" id="run">${jsonInHtml(data)}</script>`,
    `<script>\n${partText("timeline.js")}</script>`,
  ];
}

/** JSON escaped so that it cannot close the enclosing element. */
function jsonInHtml(data: unknown): string {
  return JSON.stringify(data)
    .replaceAll("<", "\\u003c")
    .replaceAll("\u2028", "\\u2028")
    .replaceAll("\u2029", "\\u2029");
}

function partText(name: string): string {
  return readFileSync(new URL(`./${name}`, import.meta.url), "utf8");
}

/** A table of texts; numbers are aligned to the right. */
export function tableHtml(head: readonly string[], rows: readonly (string | number)[][]): string {
  const cell = (value: string | number): string =>
    typeof value === "number"
      ? `<td class="number">${value}</td>`
      : `<td>${escapeHtml(value)}</td>`;
  return [
    "<table>",
    `<thead><tr>${head.map((text) => `<th>${escapeHtml(text)}</th>`).join("")}</tr></thead>`,
    "<tbody>",
    ...rows.map((row) => `<tr>${row.map(cell).join("")}</tr>`),
    "</tbody>",
    "</table>",
  ].join("\n");
}

export function verdictHtml(isPassed: boolean, text: string): string {
  return `<p class="verdict ${isPassed ? "passed" : "failed"}">${escapeHtml(text)}</p>`;
}
