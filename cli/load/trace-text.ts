// Decodes a trace file: plain or gzip-compressed, in UTF-8, UTF-16 with a byte order mark, or raw
// bytes with line endings. Other formats are rejected before the replay starts.

import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { UsageError } from "../exit-code.js";

type Bytes = AsyncIterable<Buffer>;

/** The read size. It is small, so that the bytes read track the reader's progress. */
const fileChunkBytes = 16 * 1024;
const textChunkBytes = 64 * 1024;
/** The number of leading bytes that identify the file format. */
const headBytes = 8;

/** Magic bytes of compressed files, and the tool that decompresses each format. */
const compressedFormats = [
  { name: "zstd", tool: "zstdcat", head: "28b52ffd" },
  { name: "xz", tool: "xzcat", head: "fd377a585a" },
  { name: "bzip2", tool: "bzcat", head: "425a68" },
  { name: "lz4", tool: "lz4cat", head: "04224d18" },
  { name: "zip", tool: "unzip -p", head: "504b0304" },
] as const;

const byteOrderMarks = [
  { encoding: "utf-8", head: "efbbbf" },
  { encoding: "utf-16le", head: "fffe" },
  { encoding: "utf-16be", head: "feff" },
] as const;

/** Decodes one file in chunks. */
export class TraceText {
  readonly #path: string;
  readonly #fileBytes: number;
  readonly #chunks: AsyncGenerator<string>;
  #readBytes = 0;
  #first: IteratorResult<string> | undefined;

  private constructor(path: string, fileBytes: number) {
    this.#path = path;
    this.#fileBytes = fileBytes;
    this.#chunks = this.#decode();
  }

  /** Opens a file, or standard input as `-`. @throws {UsageError} if it is not a valid trace */
  static async open(path: string): Promise<TraceText> {
    try {
      const text = new TraceText(path, path === "-" ? 0 : (await stat(path)).size);
      text.#first = await text.#chunks.next();
      return text;
    } catch (error) {
      throw error instanceof UsageError ? error : new UsageError(messageOf(error));
    }
  }

  /** The fraction of the file read so far, 0 to 1; undefined for a pipe. */
  get fractionRead(): number | undefined {
    return this.#fileBytes === 0 ? undefined : Math.min(1, this.#readBytes / this.#fileBytes);
  }

  /**
   * Returns the next chunk, or undefined at the end. Each character represents one byte, in UTF-8
   * if the file declares its encoding.
   * @throws {UsageError} when the file is truncated, damaged or not text
   */
  async next(): Promise<string | undefined> {
    const chunk = this.#first ?? (await this.#chunks.next());
    this.#first = undefined;
    return chunk.done === true ? undefined : chunk.value;
  }

  async close(): Promise<void> {
    await this.#chunks.return(undefined);
  }

  async *#decode(): AsyncGenerator<string> {
    let { head, bytes } = await peek(this.#readFile());
    if (head.startsWith("1f8b")) ({ head, bytes } = await peek(this.#decompress(bytes)));
    const compression = compressedFormats.find((one) => head.startsWith(one.head));
    if (compression !== undefined) {
      const advice = `decompress it with \`${compression.tool} ${this.#path} | cachectl replay -\``;
      throw this.#formatError(`is compressed with ${compression.name}; ${advice}`);
    }
    const mark = byteOrderMarks.find((one) => head.startsWith(one.head));
    if (mark === undefined || mark.encoding === "utf-8") {
      yield* this.#readRaw(bytes, (mark?.head.length ?? 0) / 2);
    } else {
      const decoder = new TextDecoder(mark.encoding);
      for await (const part of bytes) {
        yield Buffer.from(decoder.decode(part, { stream: true })).toString("latin1");
      }
    }
  }

  /** Yields the bytes after the byte order mark, unchanged. */
  async *#readRaw(bytes: Bytes, markBytes: number): AsyncGenerator<string> {
    let from = markBytes;
    for await (const part of bytes) {
      const text = part.toString("latin1", from);
      if (text.includes("\0")) {
        throw this.#formatError("is binary, or UTF-16 without a byte order mark; save it as UTF-8");
      }
      yield text;
      from = 0;
    }
  }

  async *#readFile(): AsyncGenerator<Buffer> {
    const options = { highWaterMark: fileChunkBytes };
    const stream = this.#path === "-" ? process.stdin : createReadStream(this.#path, options);
    for await (const part of stream as Bytes) {
      this.#readBytes += part.length;
      yield part;
    }
  }

  async *#decompress(bytes: Bytes): AsyncGenerator<Buffer> {
    const plain = createGunzip({ chunkSize: textChunkBytes });
    // Errors also propagate to the reader of `plain` below.
    pipeline(bytes, plain, () => {});
    try {
      for await (const part of plain as Bytes) yield part;
    } catch (error) {
      throw this.#formatError(`is a truncated or corrupt gzip file: ${messageOf(error)}`);
    }
  }

  #formatError(what: string): UsageError {
    return new UsageError(`${this.#path === "-" ? "standard input" : this.#path} ${what}`);
  }
}

/** The first bytes as hexadecimal digits, and a stream of all bytes. */
async function peek(
  source: AsyncGenerator<Buffer>,
): Promise<{ readonly head: string; readonly bytes: Bytes }> {
  let start = Buffer.alloc(0);
  while (start.length < headBytes) {
    const part = await source.next();
    if (part.done === true) break;
    start = Buffer.concat([start, part.value]);
  }
  async function* all(): AsyncGenerator<Buffer> {
    yield start;
    yield* source;
  }
  return { head: start.toString("hex", 0, headBytes), bytes: all() };
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
