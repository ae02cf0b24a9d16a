// Builds the HTTP response headers that give a page's tags to a CDN or reverse proxy, so that the
// page can be purged when a tag is invalidated.

// `holdfast/fetch` exports this too, so it must not use Node.js modules.
import { CacheError } from "./fetch/fetch-error.js";

/** Fastly and Cloudflare reject longer headers. */
const headerLengthMax = 16 * 1024;
/** Characters that separate tags, or are invalid in a header. */
const unsafe = /[^\x21-\x7e]|[%,]/gu;

/** Encodes a tag as a surrogate key. The application and the purger must agree on this. */
export function surrogateKeyOf(tag: string): string {
  return tag.replace(unsafe, (char) => encodeURIComponent(char));
}

/**
 * Returns HTTP headers for a response built from values with these tags: `Surrogate-Key` for
 * Varnish, nginx and Fastly, and `Cache-Tag` for Cloudflare. `holdfast purge` then purges the page
 * when one of the tags is invalidated.
 * @throws {CacheError} INVALID_ARGUMENT if a tag is empty or not a string, or the header would
 * exceed 16 KiB
 */
export function tagHeaders(tags: readonly string[]): {
  readonly "surrogate-key": string;
  readonly "cache-tag": string;
} {
  if (!Array.isArray(tags) || !tags.every((tag) => typeof tag === "string" && tag !== "")) {
    const text = `tags must be an array of non-empty strings, not ${JSON.stringify(tags)}`;
    throw new CacheError("INVALID_ARGUMENT", text);
  }
  const keys = [...new Set(tags.map(surrogateKeyOf))];
  const length = keys.reduce((sum, key) => sum + key.length + 1, 0);
  if (length <= headerLengthMax) {
    return { "surrogate-key": keys.join(" "), "cache-tag": keys.join(",") };
  }
  const text = `${keys.length} tags need ${length} header bytes; the limit is ${headerLengthMax}`;
  throw new CacheError("INVALID_ARGUMENT", `${text}; use fewer, broader tags`);
}
