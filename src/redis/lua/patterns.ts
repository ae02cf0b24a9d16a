// The Lua pattern matcher behind string.find, match, gmatch and gsub. The interpreter's own could
// run for minutes within one instruction; this one counts each matching step against the script's
// limits.

/** An invalid pattern. The message matches Lua's. */
export class PatternError extends Error {
  override readonly name = "PatternError";
}

/** A captured range of the text. `end` is undefined for a position capture. */
export type Capture = { readonly start: number; readonly end: number | undefined };

type CaptureState = { start: number; end: number | undefined; isOpen: boolean };

const capturesMax = 32;
/** How deep captures and repetitions may be nested in each other. */
const depthMax = 200;

const code = (char: string): number => char.charCodeAt(0);
const [percent, dot, caret, dollar, minus] = [..."%.^$-"].map(code) as [
  number,
  number,
  number,
  number,
  number,
];
const [openSet, closeSet, openGroup, closeGroup] = [..."[]()"].map(code) as [
  number,
  number,
  number,
  number,
];
const [star, plus, questionMark] = [..."*+?"].map(code) as [number, number, number];

const isBetween = (first: string, last: string) => (byte: number) =>
  byte >= code(first) && byte <= code(last);
const isLower = isBetween("a", "z");
const isUpper = isBetween("A", "Z");
const isDigit = isBetween("0", "9");
const isLetter = (byte: number): boolean => isLower(byte) || isUpper(byte);
const isVisible = (byte: number): boolean => byte > 0x20 && byte < 0x7f;

/** Classes such as %a; an uppercase letter negates the class. */
const classes: Readonly<Record<string, (byte: number) => boolean>> = {
  a: isLetter,
  c: (byte) => byte < 0x20 || byte === 0x7f,
  d: isDigit,
  g: isVisible,
  l: isLower,
  p: (byte) => isVisible(byte) && !isLetter(byte) && !isDigit(byte),
  s: (byte) => byte === 0x20 || (byte >= 0x09 && byte <= 0x0d),
  u: isUpper,
  w: (byte) => isLetter(byte) || isDigit(byte),
  x: (byte) => isDigit(byte) || isBetween("a", "f")(byte | 0x20),
  z: (byte) => byte === 0,
};

function isOfClass(byte: number, letter: number): boolean {
  const named = classes[String.fromCharCode(letter | 0x20)];
  if (named === undefined || !isLetter(letter)) return byte === letter;
  return named(byte) === isLower(letter);
}

/** Matches one pattern against one string. */
export class PatternMatcher {
  readonly #text: Uint8Array;
  readonly #pattern: Uint8Array;
  readonly #step: () => void;
  #captures: CaptureState[] = [];
  #depth = 0;

  /** @param step called for each step; it may throw to end the search */
  constructor(text: Uint8Array, pattern: Uint8Array, step: () => void) {
    this.#text = text;
    this.#pattern = pattern;
    this.#step = step;
  }

  /**
   * Matches the pattern at exactly this offset.
   * @param from where the pattern begins: 1 to skip a `^`
   * @returns the end of the match, or undefined if there is no match here
   * @throws {PatternError} when the pattern is invalid
   */
  matchAt(offset: number, from = 0): number | undefined {
    this.#captures = [];
    this.#depth = 0;
    return this.#match(offset, from);
  }

  /** Returns the captures of the last {@link at} call. */
  groups(): readonly Capture[] {
    if (this.#captures.some(({ isOpen }) => isOpen)) throw new PatternError("unfinished capture");
    return this.#captures;
  }

  /** Returns the captures, or the whole match if the pattern has no groups. */
  capturesOrWhole(start: number, end: number): readonly Capture[] {
    const groups = this.groups();
    return groups.length === 0 ? [{ start, end }] : groups;
  }

  #match(start: number, from: number): number | undefined {
    if (++this.#depth > depthMax) throw new PatternError("pattern too complex");
    try {
      return this.#matchSequence(start, from);
    } finally {
      this.#depth--;
    }
  }

  /** Matches along the pattern for as long as no backtracking is needed. */
  #matchSequence(start: number, from: number): number | undefined {
    const [text, pattern] = [this.#text, this.#pattern];
    let [offset, at] = [start, from];
    while (at < pattern.length) {
      this.#step();
      const char = pattern[at];
      const next = pattern[at + 1] ?? 0;
      if (char === openGroup) return this.#open(offset, at + 1);
      if (char === closeGroup) return this.#close(offset, at + 1);
      if (char === dollar && at + 1 === pattern.length) {
        return offset === text.length ? offset : undefined;
      }
      if (char === percent && (next === code("b") || next === code("f") || isDigit(next))) {
        const end = this.#matchEscape(offset, at, next);
        if (end === undefined) return undefined;
        offset = end;
        at = next === code("f") ? this.#endOfItem(at + 2) : at + (next === code("b") ? 4 : 2);
        continue;
      }
      const end = this.#endOfItem(at);
      const quantifier = pattern[end];
      if (quantifier === star || quantifier === plus) {
        return this.#greedyMatch(offset, { at, end, min: quantifier === plus ? 1 : 0 });
      }
      if (quantifier === minus) return this.#lazyMatch(offset, at, end);
      const isMatch = this.#matchesItem(offset, at, end);
      if (quantifier === questionMark) {
        const longer = isMatch ? this.#match(offset + 1, end + 1) : undefined;
        if (longer !== undefined) return longer;
        at = end + 1;
      } else if (isMatch) {
        offset++;
        at = end;
      } else return undefined;
    }
    return offset;
  }

  /** Returns the end of the single character or set that starts here. */
  #endOfItem(at: number): number {
    const pattern = this.#pattern;
    if (pattern[at] === percent) {
      if (at + 1 >= pattern.length) {
        throw new PatternError("malformed pattern (ends with '%')");
      }
      return at + 2;
    }
    if (pattern[at] !== openSet) return at + 1;
    let end = at + (pattern[at + 1] === caret ? 2 : 1);
    // A leading closing bracket is a literal member of the set.
    do {
      if (end >= pattern.length) throw new PatternError("malformed pattern (missing ']')");
      end += pattern[end] === percent ? 2 : 1;
    } while (pattern[end] !== closeSet);
    return end + 1;
  }

  #matchesItem(offset: number, at: number, end: number): boolean {
    const byte = this.#text[offset];
    if (byte === undefined) return false;
    const char = this.#pattern[at];
    if (char === dot) return true;
    if (char === percent) return isOfClass(byte, this.#pattern[at + 1] ?? 0);
    return char === openSet ? this.#isInSet(byte, at, end - 1) : char === byte;
  }

  /** @param last the offset of the closing bracket */
  #isInSet(byte: number, first: number, last: number): boolean {
    const pattern = this.#pattern;
    const isInverted = pattern[first + 1] === caret;
    for (let at = first + (isInverted ? 2 : 1); at < last; at++) {
      this.#step();
      const char = pattern[at] ?? 0;
      if (char === percent) {
        at++;
        if (isOfClass(byte, pattern[at] ?? 0)) return !isInverted;
      } else if (pattern[at + 1] === minus && at + 2 < last) {
        if (char <= byte && byte <= (pattern[at + 2] ?? 0)) return !isInverted;
        at += 2;
      } else if (char === byte) return !isInverted;
    }
    return isInverted;
  }

  #greedyMatch(
    offset: number,
    { at, end, min }: { readonly at: number; readonly end: number; readonly min: number },
  ): number | undefined {
    let count = 0;
    for (; this.#matchesItem(offset + count, at, end); count++) this.#step();
    for (; count >= min; count--) {
      const matchEnd = this.#match(offset + count, end + 1);
      if (matchEnd !== undefined) return matchEnd;
    }
    return undefined;
  }

  #lazyMatch(start: number, at: number, end: number): number | undefined {
    for (let offset = start; ; offset++) {
      const matchEnd = this.#match(offset, end + 1);
      if (matchEnd !== undefined) return matchEnd;
      if (!this.#matchesItem(offset, at, end)) return undefined;
    }
  }

  #open(offset: number, at: number): number | undefined {
    const isOffset = this.#pattern[at] === closeGroup;
    if (this.#captures.length >= capturesMax) throw new PatternError("too many captures");
    this.#captures.push({ start: offset, end: undefined, isOpen: !isOffset });
    const matchEnd = this.#match(offset, isOffset ? at + 1 : at);
    if (matchEnd === undefined) this.#captures.pop();
    return matchEnd;
  }

  #close(offset: number, at: number): number | undefined {
    const group = this.#captures.findLast(({ isOpen }) => isOpen);
    if (group === undefined) throw new PatternError("invalid pattern capture");
    [group.end, group.isOpen] = [offset, false];
    const matchEnd = this.#match(offset, at);
    if (matchEnd === undefined) [group.end, group.isOpen] = [undefined, true];
    return matchEnd;
  }

  /** Balanced brackets (%b), frontiers (%f) and back references (%1). */
  #matchEscape(offset: number, at: number, kind: number): number | undefined {
    if (kind === code("b")) return this.#matchBalanced(offset, at + 2);
    if (kind === code("f")) return this.#isFrontier(offset, at + 2) ? offset : undefined;
    return this.#backReference(offset, kind - code("1"));
  }

  #matchBalanced(offset: number, at: number): number | undefined {
    const [first, last] = [this.#pattern[at], this.#pattern[at + 1]];
    if (first === undefined || last === undefined) {
      throw new PatternError("unbalanced pattern");
    }
    if (this.#text[offset] !== first) return undefined;
    let open = 1;
    for (let end = offset + 1; end < this.#text.length; end++) {
      this.#step();
      const byte = this.#text[end];
      if (byte === last) {
        if (--open === 0) return end + 1;
      } else if (byte === first) open++;
    }
    return undefined;
  }

  /**
   * Whether this offset is a frontier of the set. The text is treated as surrounded by NUL bytes.
   */
  #isFrontier(offset: number, at: number): boolean {
    if (this.#pattern[at] !== openSet) {
      throw new PatternError("missing '[' after '%f' in pattern");
    }
    const last = this.#endOfItem(at) - 1;
    const [before = 0, here = 0] = [this.#text[offset - 1], this.#text[offset]];
    return !this.#isInSet(before, at, last) && this.#isInSet(here, at, last);
  }

  #backReference(offset: number, index: number): number | undefined {
    const group = this.#captures[index];
    if (group === undefined || group.isOpen) {
      throw new PatternError("invalid capture index");
    }
    const length = (group.end ?? group.start) - group.start;
    if (offset + length > this.#text.length) return undefined;
    for (let i = 0; i < length; i++) {
      this.#step();
      if (this.#text[group.start + i] !== this.#text[offset + i]) return undefined;
    }
    return offset + length;
  }
}
