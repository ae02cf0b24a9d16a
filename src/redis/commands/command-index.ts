// Case-insensitive lookup of a command name directly in the request's bytes, without allocating a
// string. Hot path: `npm run bench -- mix`.

const size = 1024;
const lowerBit = 0x20;

function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = end - start;
  for (let i = start; i < end; i++) hash = (hash * 31 + ((bytes[i] ?? 0) | lowerBit)) | 0;
  return hash & (size - 1);
}

type Entry<T> = { readonly name: string; readonly command: T; readonly next: Entry<T> | undefined };

export class CommandIndex<T extends { readonly name: string }> {
  readonly #buckets: (Entry<T> | undefined)[] = new Array(size).fill(undefined);

  constructor(commands: readonly T[]) {
    for (const command of commands) {
      const { name } = command;
      const at = hashOf(Buffer.from(name), 0, name.length);
      this.#buckets[at] = { name, command, next: this.#buckets[at] };
    }
  }

  /** The command whose name is `bytes[start, end)`. */
  find(bytes: Uint8Array, start: number, end: number): T | undefined {
    let entry = this.#buckets[hashOf(bytes, start, end)];
    while (entry !== undefined && !isName(entry.name, bytes, start, end)) entry = entry.next;
    return entry?.command;
  }
}

function isName(name: string, bytes: Uint8Array, start: number, end: number): boolean {
  if (name.length !== end - start) return false;
  for (let i = 0; i < name.length; i++) {
    const byte = bytes[start + i] ?? 0;
    const isCapital = byte >= 0x41 && byte <= 0x5a;
    if ((isCapital ? byte | lowerBit : byte) !== name.charCodeAt(i)) return false;
  }
  return true;
}
