// Case-insensitive lookup of a command name directly in the request's bytes, without allocating a
// string. Hot path: bench:mix.

const size = 1024;
const lowerBit = 0x20;

function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = end - start;
  for (let i = start; i < end; i++) hash = (hash * 31 + ((bytes[i] ?? 0) | lowerBit)) | 0;
  return hash & (size - 1);
}

export class CommandIndex<T extends { readonly name: string }> {
  readonly #rows: (readonly { readonly name: Uint8Array; readonly command: T }[] | undefined)[] =
    new Array(size).fill(undefined);

  constructor(commands: readonly T[]) {
    for (const command of commands) {
      const name = Buffer.from(command.name);
      const at = hashOf(name, 0, name.length);
      this.#rows[at] = [...(this.#rows[at] ?? []), { name, command }];
    }
  }

  /** The command whose name is `bytes[start, end)`. */
  find(bytes: Uint8Array, start: number, end: number): T | undefined {
    const rows = this.#rows[hashOf(bytes, start, end)];
    if (rows === undefined) return undefined;
    for (const { name, command } of rows) if (isName(name, bytes, start, end)) return command;
    return undefined;
  }
}

function isName(name: Uint8Array, bytes: Uint8Array, start: number, end: number): boolean {
  if (name.length !== end - start) return false;
  for (let i = 0; i < name.length; i++) {
    const byte = bytes[start + i] ?? 0;
    const isCapital = byte >= 0x41 && byte <= 0x5a;
    if ((isCapital ? byte | lowerBit : byte) !== name[i]) return false;
  }
  return true;
}
