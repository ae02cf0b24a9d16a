// Types of the values that Next.js passes to its `cacheHandler`, and the extraction of their tags.

export type CacheControl = {
  /** Seconds; false means never. */
  readonly revalidate: number | false;
  readonly expire?: number | undefined;
};

/** A Next.js cache value; `kind` identifies its type. */
export type Content = {
  readonly kind: string;
  readonly headers?: Readonly<Record<string, unknown>> | undefined;
  readonly revalidate?: number | undefined;
};

export type RouteContent = {
  readonly value: Content | null;
  readonly cacheControl?: CacheControl | undefined;
};

/** The tags of a page or of a route handler's response. */
export function tagsOf(value: Pick<Content, "headers"> | null): string[] {
  const listed = value?.headers?.["x-next-cache-tags"];
  return typeof listed === "string" ? listed.split(",").filter((tag) => tag !== "") : [];
}
