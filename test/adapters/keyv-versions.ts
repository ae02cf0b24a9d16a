// The options that differ between Keyv 5 and 6, for tests that run with either (see PEERS).
import { Keyv } from "keyv";

export const isKeyv6: boolean = "checkExpired" in Keyv.prototype;

/** Without arguments, serialization is off. */
export function serializer(
  stringify?: (entry: object) => string,
  parse?: (stored: string) => unknown,
): object {
  if (!isKeyv6) return { serialize: stringify, deserialize: parse };
  return { serialization: stringify !== undefined && { stringify, parse } };
}

export const keyIn = (namespace: string, key: string): string =>
  `${namespace}${isKeyv6 ? "::" : ":"}${key}`;
