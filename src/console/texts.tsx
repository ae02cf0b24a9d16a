// Components for text that needs more than a text node: help with code spans, and key names.

import type { ComponentChildren } from "preact";

/** Renders text between backticks as code. */
export function withCode(text: string): ComponentChildren {
  return text.split("`").map((part, at) => (at % 2 === 0 ? part : <code key={part}>{part}</code>));
}

/** The name of a key or tag. Spaces are marked by the style sheet, so that a copy stays exact. */
export function KeyName({ text }: { readonly text: string }) {
  const parts = [...text.split(/( )/).entries()];
  return (
    <code class="key">{parts.map(([at, part]) => (part === " " ? <i key={at}> </i> : part))}</code>
  );
}
