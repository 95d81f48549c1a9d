/** Reads ZIP archives, also ZIP64, in pieces (PKWARE's APPNOTE, section 4.3). A damaged or unsupported one causes a `RangeError`. */
import { update as crc32 } from '../../uploads/crc32.js';
import { nameDecoder } from './encodings.js';

/** @typedef {(start: number, end: number) => Promise<Blob>} Reader */
/** @typedef {{ key: string, size: number, packed: number, offset: number, method: number, checksum: number, isEncrypted: boolean }} Member */

/** The directory and an unpacked file are held in memory. */
const [DIRECTORY_BYTES_MAX, MEMBER_BYTES_MAX] = [16 << 20, 200 << 20];

/** Signatures of the records. */
const [LOCAL, CENTRAL, END, END_64, LOCATOR_64] = [0x04034b50, 0x02014b50, 0x06054b50, 0x06064b50, 0x07064b50];

const [STORED, DEFLATED] = [0, 8];

/** @param {boolean} holds */
function expect(holds) {
  if (!holds) throw new RangeError('The archive is damaged, or exceeds a limit.');
}

/** The little-endian numbers in a range of the archive. @param {Reader} read @param {number} start @param {number} length */
async function fields(read, start, length) {
  const view = new DataView(await (await read(start, start + length)).arrayBuffer());
  return {
    bytes: new Uint8Array(view.buffer),
    u16: (/** @type {number} */ at) => view.getUint16(at, true),
    u32: (/** @type {number} */ at) => view.getUint32(at, true),
    u64: (/** @type {number} */ at) => Number(view.getBigUint64(at, true)),
  };
}

/** Returns the start, the length and the number of entries of the central directory, and the start of the record after it. @param {Reader} read @param {number} size */
async function findDirectory(read, size) {
  // The locator of ZIP64, the last record, and its comment.
  const length = Math.min(size, 20 + 22 + 0xffff);
  const tail = await fields(read, size - length, length);
  let at = length - 22;
  while (tail.u32(at) !== END) at--;
  if (at < 20 || tail.u32(at - 20) !== LOCATOR_64) return [tail.u32(at + 16), tail.u32(at + 12), tail.u16(at + 10), size - length + at];
  expect(tail.u64(at - 12) + 56 <= size);
  const end = await fields(read, tail.u64(at - 12), 56);
  expect(end.u32(0) === END_64);
  return [end.u64(48), end.u64(40), end.u64(32), tail.u64(at - 12)];
}

/** Returns the files and folders of an archive. @param {Reader} read @param {number} archiveBytes */
export async function members(read, archiveBytes) {
  const [start, length, count, end] = await findDirectory(read, archiveBytes);
  expect(length <= DIRECTORY_BYTES_MAX && start + length === end);
  const { bytes, u16, u32, u64 } = await fields(read, start, length);
  /** @type {(Omit<Member, 'key'> & { name: Uint8Array })[]} */
  const all = [];
  for (let at = 0; at < length; ) {
    expect(u32(at) === CENTRAL);
    const extras = at + 46 + u16(at + 28);
    const comment = extras + u16(at + 30);
    // Numbers that need more than 32 bits are in the extra field with the id 1.
    let wide = extras;
    while (wide + 4 <= comment && u16(wide) !== 1) wide += 4 + u16(wide + 2);
    const [size, packed, offset] = [24, 20, 42].map(field => (u32(at + field) < 0xffffffff ? u32(at + field) : u64((wide += 8) - 4)));
    expect(offset + 30 + packed <= start);
    const name = bytes.subarray(at + 46, extras);
    all.push({ name, size, packed, offset, method: u16(at + 10), checksum: u32(at + 16), isEncrypted: Boolean(u16(at + 8) & 1) });
    at = comment + u16(at + 32);
    expect(at <= length);
  }
  // Programs without ZIP64 let the number overflow, or stop at its largest value.
  expect([all.length, all.length & 0xffff, Math.min(all.length, 0xffff)].includes(count));
  const decode = nameDecoder(all.map(({ name }) => name));
  return all.map(({ name, ...member }) => ({ key: decode(name).replaceAll('\\', '/'), ...member }));
}

/** Unpacks a file. It stops at the size that the directory names. @param {Reader} read @param {Member} member */
export async function unpack(read, { size, packed, offset, method, checksum, isEncrypted }) {
  expect(!isEncrypted && [STORED, DEFLATED].includes(method) && Math.max(size, packed) <= MEMBER_BYTES_MAX);
  const header = await fields(read, offset, 30);
  expect(header.u32(0) === LOCAL);
  const start = offset + 30 + header.u16(26) + header.u16(28);
  const stream = inPieces(new Uint8Array(await (await read(start, start + packed)).arrayBuffer()));
  const reader = (method === STORED ? stream : stream.pipeThrough(new DecompressionStream('deflate-raw'))).getReader();
  const content = new Uint8Array(size);
  for (let length = 0; ; ) {
    const piece = await reader.read().catch(() => expect(false));
    if (!piece?.value) break;
    content.set(piece.value, length);
    length += piece.value.length;
  }
  expect(crc32(0, content) === checksum);
  // With this type, the browser runs nothing in it, even in a tab of its own.
  return new Blob([content], { type: 'application/octet-stream' });
}

/** The browser inflates each piece at once, to at most 1,032 times its size. @param {Uint8Array} bytes */
function inPieces(bytes) {
  let at = 0;
  return new ReadableStream({ pull: stream => (at < bytes.length ? stream.enqueue(bytes.subarray(at, (at += 16 << 10))) : stream.close()) });
}
