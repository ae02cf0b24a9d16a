// A size-limited map keyed by SQL text, since an application may produce any number of statements,
// of any length.

const entriesMax = 2000;
const charactersMax = 4_000_000;

/** Evicts with the second-chance algorithm, so frequent statements outlive one-off ones. */
export class TextMap<Value> {
  readonly #entries = new Map<string, { readonly value: Value; isUsed: boolean }>();
  readonly #create: (text: string) => Value;
  #characters = 0;

  constructor(create: (text: string) => Value) {
    this.#create = create;
  }

  /** The value for the text, which is created if necessary. */
  get(text: string): Value {
    const existing = this.#entries.get(text);
    if (existing !== undefined) {
      existing.isUsed = true;
      return existing.value;
    }
    const value = this.#create(text);
    if (text.length > charactersMax / 10) return value;
    this.#characters += text.length;
    for (const [oldest, entry] of this.#entries) {
      if (this.#entries.size < entriesMax && this.#characters <= charactersMax) break;
      this.#entries.delete(oldest);
      if (entry.isUsed) this.#entries.set(oldest, { value: entry.value, isUsed: false });
      else this.#characters -= oldest.length;
    }
    this.#entries.set(text, { value, isUsed: false });
    return value;
  }

  values(): Value[] {
    return [...this.#entries.values()].map(({ value }) => value);
  }
}
