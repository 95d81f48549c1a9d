/** Computes checksums beside the page, which stays quick meanwhile. */
import { update } from './crc32.js';

/** Files are read in pieces of this size, so that memory stays small. */
const PIECE = 4 << 20;

/** @param {Blob} blob */
async function checksum(blob) {
  let crc = 0;
  for (let at = 0; at < blob.size; at += PIECE) crc = update(crc, new Uint8Array(await blob.slice(at, at + PIECE).arrayBuffer()));
  return crc;
}

onmessage = ({ data: { id, blob } }) =>
  checksum(blob).then(
    crc => postMessage({ id, crc }),
    error => postMessage({ id, error: error.message }),
  );
