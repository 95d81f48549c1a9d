/** Requests of an upload in parts. */
import { elements, RequestError, s3, s3Document, value } from '../client.js';
import { toBase64 } from './crc32.js';

/** @typedef {{ etag: string, crc: string, size: number }} Part */

/** S3 allows 10,000 parts. */
const PARTS_MAX = 10_000;

/** Larger files are sent in parts of at least this size. */
export const PART_BYTES = 16 << 20;

/** @param {number} size */
export const partSizeOf = size => Math.max(PART_BYTES, Math.ceil(size / PARTS_MAX));

/** Begins an upload, and returns its id. @param {string} bucket @param {string} key @param {Record<string, string>} about headers about the file */
export async function create(bucket, key, about) {
  const headers = { ...about, 'x-amz-checksum-algorithm': 'CRC32', 'x-amz-checksum-type': 'FULL_OBJECT' };
  return value(await s3Document('POST', bucket, key, { query: { uploads: '' }, headers }), 'UploadId');
}

/** Parts that the server has, by their numbers. @param {string} bucket @param {string} key @param {string} id */
export async function listParts(bucket, key, id) {
  /** @type {Map<number, Part>} */
  const parts = new Map();
  for (let marker = '0'; ; ) {
    const document = await s3Document('GET', bucket, key, { query: { uploadId: id, 'part-number-marker': marker } });
    for (const part of elements(document, 'Part')) {
      parts.set(Number(value(part, 'PartNumber')), { etag: value(part, 'ETag'), crc: value(part, 'ChecksumCRC32'), size: Number(value(part, 'Size')) });
    }
    if (value(document, 'IsTruncated') !== 'true') return parts;
    marker = value(document, 'NextPartNumberMarker');
  }
}

/**
 * Joins the parts. The server compares the checksum of the whole file.
 * @param {string} bucket @param {string} key @param {string} id @param {Part[]} parts in their order @param {number} crc @param {boolean} replaces
 */
export async function complete(bucket, key, id, parts, crc, replaces) {
  const list = parts.map(
    (part, index) => `<Part><PartNumber>${index + 1}</PartNumber><ETag>${part.etag}</ETag><ChecksumCRC32>${part.crc}</ChecksumCRC32></Part>`,
  );
  const body = `<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${list.join('')}</CompleteMultipartUpload>`;
  /** @type {Record<string, string>} */
  const headers = { 'x-amz-checksum-crc32': toBase64(crc), 'x-amz-checksum-type': 'FULL_OBJECT', ...(!replaces && { 'if-none-match': '*' }) };
  const document = await s3Document('POST', bucket, key, { query: { uploadId: id }, headers, body });
  // The status is sent before the parts are joined, so an error can come with status 200.
  if (document.documentElement.localName === 'Error') throw new RequestError(value(document, 'Code'), value(document, 'Message'), 500);
  const stored = value(document, 'ChecksumCRC32');
  if (stored && stored !== toBase64(crc)) throw new RequestError('BadDigest', `The server has stored the checksum ${stored}, not ${toBase64(crc)}.`, 500);
}

/** @param {string} bucket @param {string} key @param {string} id */
export const abort = (bucket, key, id) => s3('DELETE', bucket, key, { query: { uploadId: id } });
