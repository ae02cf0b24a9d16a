// A codec wrapper that compresses large values. Compressed values start with a header that is not
// valid UTF-8, so uncompressed values remain readable. Header layout, by byte offset:
//
//   0 magic F5 48 46 5A   4 algorithm   5 uncompressed length (u32, little-endian)

import * as zlib from "node:zlib";
import { CacheError, invalid } from "../model/cache-error.js";
import { type Codec, exactVariants } from "./codec.js";
import { checkOptions } from "./unknown-options.js";

/** A compression algorithm. `zstd` requires Node.js 22.15 or newer in all readers and writers. */
export type CompressionAlgorithm = "brotli" | "deflate" | "zstd";

/** Options of {@link compressed}. */
export type CompressionOptions = {
  /** The algorithm for writing; values of every algorithm can be read. Default: `brotli`. */
  readonly algorithm?: CompressionAlgorithm | undefined;
  /**
   * Values below this size in bytes are stored uncompressed. Default: 1024. `Infinity` compresses
   * nothing but still decompresses: deploy that first while other processes lack this codec.
   */
  readonly minBytes?: number | undefined;
  /** The maximum uncompressed size in bytes, for both writes and reads. Default: 64 MiB. */
  readonly maxBytes?: number | undefined;
};

type Method = {
  /** The algorithm's id in the header. */
  readonly id: number;
  readonly pack: (plain: Uint8Array) => Uint8Array;
  readonly unpack: (packed: Uint8Array, bounds: { maxOutputLength: number }) => Uint8Array;
};

/** Available from Node.js 22.15. */
type Zstd = { zstdCompressSync?: Method["pack"]; zstdDecompressSync?: Method["unpack"] };

/** The byte F5 never occurs in UTF-8. */
const magic = [0xf5, 0x48, 0x46, 0x5a];
const headerBytes = magic.length + 5;
/** The algorithm id of an uncompressed value that happens to begin with the magic bytes. */
const verbatim = 0;
/** The minimum saving, as a fraction. Nodes round allocation sizes up by as much. */
const savingRatioMin = 1 / 8;
const defaults = { minBytes: 1024, maxBytes: 64 * 2 ** 20 };

// Fast levels, because the application waits: brotli's default level takes 100 times as long.
const methods: Readonly<Record<CompressionAlgorithm, Method>> = {
  brotli: {
    id: 1,
    pack: (plain) => {
      const { BROTLI_PARAM_QUALITY: quality, BROTLI_PARAM_SIZE_HINT: size } = zlib.constants;
      return zlib.brotliCompressSync(plain, { params: { [quality]: 2, [size]: plain.length } });
    },
    unpack: (packed, bounds) => zlib.brotliDecompressSync(packed, bounds),
  },
  deflate: {
    id: 2,
    pack: (plain) => zlib.deflateSync(plain, { level: 3 }),
    unpack: (packed, bounds) => zlib.inflateSync(packed, bounds),
  },
  zstd: {
    id: 3,
    pack: (plain) => zstd("zstdCompressSync")(plain),
    unpack: (packed, bounds) => zstd("zstdDecompressSync")(packed, bounds),
  },
};

/**
 * Wraps a codec to compress values of at least `minBytes` that shrink by an eighth or more. Create
 * it once and reuse it: the near cache distinguishes codecs by identity.
 * @throws {CacheError} INVALID_ARGUMENT if an option is invalid, or Node.js lacks `zstd`
 */
export function compressed<Value>(
  codec: Codec<Value>,
  options: CompressionOptions = {},
): Codec<Value> {
  checkOptions("compressed", options, { algorithm: true, minBytes: true, maxBytes: true });
  const {
    algorithm = "brotli",
    minBytes = defaults.minBytes,
    maxBytes = defaults.maxBytes,
  } = options;
  if (typeof codec?.encode !== "function")
    throw invalid("compressed() needs a codec as its first argument, such as json()");
  if (!Object.hasOwn(methods, algorithm)) {
    throw invalid(`algorithm must be brotli, deflate or zstd, not ${String(algorithm)}`);
  }
  if (typeof minBytes !== "number" || !(minBytes >= 0))
    throw invalid(`minBytes must be a number of at least 0, not ${minBytes}`);
  if (!Number.isInteger(maxBytes) || maxBytes < 1 || maxBytes >= 2 ** 31) {
    throw invalid(`maxBytes must be an integer of at least 1 and below 2 GiB, not ${maxBytes}`);
  }
  if (algorithm === "zstd") zstd("zstdCompressSync");
  const method = methods[algorithm];
  const wrapper: Codec<Value> = {
    encode(value) {
      const plain = codec.encode(value);
      // The caller reports results that are not bytes.
      if (!ArrayBuffer.isView(plain) || plain.BYTES_PER_ELEMENT !== 1) return plain;
      if (plain.length > maxBytes) {
        const text = `the value has ${plain.length} bytes; the codec's maxBytes is ${maxBytes}`;
        throw new CacheError("ITEM_TOO_LARGE", text);
      }
      const packed = plain.length >= minBytes ? method.pack(plain) : plain;
      if (headerBytes + packed.length <= plain.length * (1 - savingRatioMin)) {
        return withHeader(packed, { id: method.id, length: plain.length });
      }
      return hasMagic(plain, 0, plain.length)
        ? withHeader(plain, { id: verbatim, length: plain.length })
        : plain;
    },
    decode: (stored) =>
      codec.decode(hasMagic(stored, 0, stored.length) ? decompress(stored, maxBytes) : stored),
    decodeRange(frame, from, to) {
      if (hasMagic(frame, from, to))
        return codec.decode(decompress(frame.subarray(from, to), maxBytes));
      if (codec.decodeRange !== undefined) return codec.decodeRange(frame, from, to);
      return codec.decode(new Uint8Array(frame.subarray(from, to)));
    },
  };
  const exact = exactVariants.get(codec);
  if (exact !== undefined) exactVariants.set(wrapper, compressed(exact, options));
  return wrapper;
}

function hasMagic(bytes: Uint8Array, from: number, to: number): boolean {
  return to - from >= headerBytes && magic.every((byte, at) => bytes[from + at] === byte);
}

function withHeader(body: Uint8Array, head: { id: number; length: number }): Uint8Array {
  const stored = new Uint8Array(headerBytes + body.length);
  stored.set([...magic, head.id]);
  new DataView(stored.buffer).setUint32(magic.length + 1, head.length, true);
  stored.set(body, headerBytes);
  return stored;
}

/** Decompresses into a new buffer. @throws {Error} if the value is corrupt or too large */
function decompress(stored: Uint8Array, maxBytes: number): Uint8Array {
  const id = stored[magic.length];
  const length = new DataView(stored.buffer, stored.byteOffset).getUint32(magic.length + 1, true);
  const body = stored.subarray(headerBytes);
  if (length > maxBytes)
    throw new Error(`its uncompressed size of ${length} bytes exceeds maxBytes (${maxBytes})`);
  const method = Object.values(methods).find((one) => one.id === id);
  if (method === undefined && id !== verbatim) {
    throw new Error(`unknown compression algorithm ${id}; upgrade the client`);
  }
  let plain: Uint8Array;
  try {
    // The header may be wrong, so its length also limits the output.
    plain = method?.unpack(body, { maxOutputLength: Math.max(1, length) }) ?? body;
  } catch (cause) {
    if (cause instanceof CacheError) throw new Error(cause.message, { cause });
    throw new Error("the compressed data is corrupt", { cause });
  }
  if (plain.length !== length) throw new Error("the compressed data is corrupt");
  return new Uint8Array(plain);
}

/** Looked up by name, so that bundlers do not fail on an export that older versions lack. */
function zstd<Name extends keyof Zstd>(name: Name): NonNullable<Zstd[Name]> {
  const method = (zlib as Zstd)[name];
  if (method !== undefined) return method;
  throw invalid(`zstd needs Node.js 22.15 or newer, and this is ${process.version}; use brotli`);
}
