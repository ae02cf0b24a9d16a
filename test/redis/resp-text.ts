// Reads replies of the Redis protocol as plain text, for comparing two servers.

/** The replies in `output`, each as one line. The last one may be incomplete. */
export function parseReplies(output: string): string[] {
  const replies: string[] = [];
  for (let rest = output; rest.length > 0; ) {
    const [reply, length] = readOne(rest);
    replies.push(reply);
    rest = rest.slice(length);
  }
  return replies;
}

const aggregateWidths = new Map([
  ["*", 1],
  ["~", 1],
  [">", 1],
  ["%", 2],
]);

function readOne(text: string): [reply: string, length: number] {
  const end = text.indexOf("\r\n");
  if (end < 0) return [text, text.length];
  const [sign = "", head] = [text[0], text.slice(1, end)];
  const count = Number(head);
  let at = end + 2;
  if ((sign === "$" || sign === "=") && count >= 0) {
    return [JSON.stringify(text.slice(at, at + count)), at + count + 2];
  }
  const size = aggregateWidths.get(sign);
  if (size === undefined || count < 0) return [text.slice(0, end), at];
  const items: string[] = [];
  for (let left = count * size; left > 0; left--) {
    const [item, length] = readOne(text.slice(at));
    items.push(item);
    at += length;
  }
  return [`${sign}[${items.join(", ")}]`, at];
}
