/** CRC-32, the checksum that the server verifies for every part and for the whole file. */

const POLYNOMIAL = 0xedb88320;

/** Tables for eight bytes at a time. */
const TABLES = Array.from({ length: 8 }, () => new Uint32Array(256));
for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
  TABLES[0][byte] = crc;
}
for (let table = 1; table < 8; table++) {
  for (let byte = 0; byte < 256; byte++) {
    const before = TABLES[table - 1][byte];
    TABLES[table][byte] = (before >>> 8) ^ TABLES[0][before & 255];
  }
}

/**
 * Continues a checksum with more data. Begin with 0.
 * @param {number} crc
 * @param {Uint8Array} data
 */
export function update(crc, data) {
  const [t0, t1, t2, t3, t4, t5, t6, t7] = TABLES;
  const end = data.length - (data.length % 8);
  let at = 0;
  crc = ~crc;
  for (; at < end; at += 8) {
    crc ^= data[at] | (data[at + 1] << 8) | (data[at + 2] << 16) | (data[at + 3] << 24);
    crc = t7[crc & 255] ^ t6[(crc >>> 8) & 255] ^ t5[(crc >>> 16) & 255] ^ t4[crc >>> 24] ^ t3[data[at + 4]] ^ t2[data[at + 5]] ^ t1[data[at + 6]] ^ t0[data[at + 7]];
  }
  for (; at < data.length; at++) crc = (crc >>> 8) ^ t0[(crc ^ data[at]) & 255];
  return ~crc >>> 0;
}

/** Product of two polynomials modulo that of the CRC. The highest bit is the constant term. @param {number} a @param {number} b */
function multiply(a, b) {
  let product = 0;
  for (let bit = 0x80000000; bit; bit >>>= 1) {
    if (a & bit) product ^= b;
    b = b & 1 ? (b >>> 1) ^ POLYNOMIAL : b >>> 1;
  }
  return product >>> 0;
}

/**
 * Checksum of two pieces of data, one after the other, from their own checksums.
 * @param {number} first
 * @param {number} second
 * @param {number} secondLength in bytes
 */
export function combine(first, second, secondLength) {
  // The first piece is multiplied by x for every bit that follows: x⁸ for a byte, squared for each digit of the length.
  let shift = 0x00800000;
  for (let rest = secondLength; rest > 0; rest = Math.floor(rest / 2)) {
    if (rest % 2) first = multiply(first, shift);
    shift = multiply(shift, shift);
  }
  return (first ^ second) >>> 0;
}

/** As in the headers of S3. @param {number} crc */
export const toBase64 = crc => btoa(String.fromCharCode(crc >>> 24, (crc >>> 16) & 255, (crc >>> 8) & 255, crc & 255));
