// Patches the Lua 5.3 interpreter where Lua 5.1, which Redis embeds, gives the same source another
// meaning. Numbers are handled in doubles.ts.

type Input = { zgetc(): number };
type Lexer = {
  readonly current: number;
  /** The token so far; a quoted string begins with its quote. */
  readonly buff: { readonly buffer: Uint8Array; readonly n: number };
};
type LexerModule = {
  luaX_setinput(state: object, lexer: Lexer, input: Input, name: object, first: number): void;
};
type Metamethods = {
  readonly TMS: { readonly TM_LEN: number };
  fasttm(state: object, metatable: object | null, event: number): object | null;
};

const codesOf = (text: string): number[] => Array.from(text, (one) => one.charCodeAt(0));
const backslash = 0x5c;
const quotes = new Set<number | undefined>(codesOf(`"'`));
const endOfInput = -1;
const knownEscapes = new Set([endOfInput, ...codesOf("abfnrtv0123456789\n\r")]);

export function useLua51Dialect(require: NodeJS.Require): void {
  const lexing = require("fengari/src/llex.js") as LexerModule;
  const { luaX_setinput: setInput } = lexing;
  lexing.luaX_setinput = (state, lexer, input, name, first) =>
    setInput(state, lexer, withLiteralEscapes(lexer, input), name, first);
  // Tables have no __len.
  const metamethods = require("fengari/src/ltm.js") as Metamethods;
  const { fasttm: find, TMS } = metamethods;
  metamethods.fasttm = (state, metatable, event) =>
    metatable === null || event === TMS.TM_LEN ? null : find(state, metatable, event);
}

/** In Lua 5.1, an unknown escape yields the character itself, so rewrite it as a decimal escape. */
function withLiteralEscapes(lexer: Lexer, input: Input): Input {
  let digits: number[] = [];
  const zgetc = (): number => {
    const next = digits.shift() ?? input.zgetc();
    const { current, buff } = lexer;
    const isEscaped = current === backslash && buff.n > 0 && quotes.has(buff.buffer[0]);
    if (!isEscaped || knownEscapes.has(next)) return next;
    digits = codesOf(String(next).padStart(3, "0"));
    return zgetc();
  };
  return { zgetc };
}
