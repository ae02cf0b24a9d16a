// The checksum of RDB data, CRC-64/Jones. Sums are kept as two 32-bit halves, and four bytes are
// added per step ("slicing by four").

const polynomial = 0x95ac9329ac4bc9b5n;
/** The sum of each byte value followed by 0 to 3 zero bytes, at `256 * zeros + byte`. */
const lows = new Int32Array(1024);
const highs = new Int32Array(1024);

/** Continues the sum of earlier bytes, which is 0 if there are none. */
export function crc64(bytes: Uint8Array, earlier: bigint): bigint {
  if (lows[1] === 0) fillTables();
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let low = Number(earlier & 0xffffffffn) | 0;
  let high = Number(earlier >> 32n) | 0;
  let at = 0;
  for (const end = bytes.length - 3; at < end; at += 4) {
    const word = low ^ view.getInt32(at, true);
    low = high ^ sumOf(lows, word);
    high = sumOf(highs, word);
  }
  for (; at < bytes.length; at++) {
    const row = (low ^ view.getUint8(at)) & 0xff;
    low = ((low >>> 8) | (high << 24)) ^ (lows[row] as number);
    high = (high >>> 8) ^ (highs[row] as number);
  }
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

function sumOf(table: Int32Array, word: number): number {
  return (
    (table[768 + (word & 0xff)] as number) ^
    (table[512 + ((word >>> 8) & 0xff)] as number) ^
    (table[256 + ((word >>> 16) & 0xff)] as number) ^
    (table[word >>> 24] as number)
  );
}

/** Runs at the first use, since most programs that load this module never need it. */
function fillTables(): void {
  for (let byte = 0; byte < 256; byte++) {
    let sum = BigInt(byte);
    for (let row = byte; row < lows.length; row += 256) {
      for (let bit = 0; bit < 8; bit++) sum = sum & 1n ? (sum >> 1n) ^ polynomial : sum >> 1n;
      lows[row] = Number(BigInt.asIntN(32, sum));
      highs[row] = Number(BigInt.asIntN(32, sum >> 32n));
    }
  }
}
