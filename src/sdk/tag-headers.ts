// The headers by which caches in front of an application know the tags of a page, so that they can
// forget it when one of them is invalidated.

// The client for `fetch` has this function, too.
import { CacheError } from "./fetch/fetch-error.js";

/** Fastly and Cloudflare refuse longer ones. */
const headerLengthMax = 16 * 1024;
/** Characters that separate tags, or that a header cannot have. */
const unsafe = /[^\x21-\x7e]|[%,]/gu;

/** A tag as caches in front know it. The same for every program. */
export function surrogateKeyOf(tag: string): string {
  return tag.replace(unsafe, (sign) => encodeURIComponent(sign));
}

/**
 * Headers for the answer that shows values with these tags: `Surrogate-Key` for Varnish, nginx and
 * Fastly, `Cache-Tag` for Cloudflare. `holdfast purge` removes the page when one is invalidated.
 * @throws {CacheError} INVALID_ARGUMENT when it is no list of tags, or they do not fit
 */
export function tagHeaders(tags: readonly string[]): {
  readonly "surrogate-key": string;
  readonly "cache-tag": string;
} {
  if (!Array.isArray(tags) || !tags.every((tag) => typeof tag === "string" && tag !== "")) {
    const text = `tags is a list of texts, as ["product:7"]; not ${JSON.stringify(tags)}`;
    throw new CacheError("INVALID_ARGUMENT", text);
  }
  const keys = [...new Set(tags.map(surrogateKeyOf))];
  const length = keys.reduce((sum, key) => sum + key.length + 1, 0);
  if (length <= headerLengthMax) {
    return { "surrogate-key": keys.join(" "), "cache-tag": keys.join(",") };
  }
  const text = `${keys.length} tags have ${length} characters; caches take ${headerLengthMax}`;
  throw new CacheError("INVALID_ARGUMENT", `${text}: use a tag for all of them`);
}
