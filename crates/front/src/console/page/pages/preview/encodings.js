/** Reads text whose encoding nobody has noted: UTF-8, UTF-16 as Windows saves it, GBK as Chinese programs do, or Windows-1252 as Western ones do. */
import { language } from '../../text.js';

/** Characters that no text has. */
export const BINARY = /[\0-\x08\x0e-\x1a]/;

/** Most bytes are valid in both encodings. But Western accents stand alone within words, and Chinese characters in rows. @param {Uint8Array} bytes */
function looksChinese(bytes) {
  let lead = 0;
  for (const [, before, run, after] of new TextDecoder('windows-1252').decode(bytes).matchAll(/([a-z]?)([^\0-\x7f]+)(?=([a-z]?))/gi)) {
    lead += run.length >= 4 || (run.length === 2 && !before && !after) ? run.length : -run.length;
  }
  return lead > 0;
}

/** The encodings to try, the likeliest first. GB18030 includes GBK. @param {Uint8Array} bytes */
function candidates(bytes) {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return ['utf-16le'];
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return ['utf-16be'];
  // Without its mark, UTF-16 shows by Latin letters, digits and line ends: one of their two bytes is zero.
  const zeros = [0, 0];
  bytes.forEach((byte, index) => byte === 0 && zeros[index % 2]++);
  const isMostly = (/** @type {number} */ side) => zeros[side] > bytes.length / 8 && zeros[side] > 8 * zeros[1 - side];
  if (isMostly(0) || isMostly(1)) return [isMostly(1) ? 'utf-16le' : 'utf-16be'];
  return ['utf-8', ...(language === 'zh' || looksChinese(bytes) ? ['gb18030'] : []), 'windows-1252'];
}

/**
 * Returns the text, or `null` if the bytes are none.
 * @param {Uint8Array} bytes
 * @param {boolean} isCut these are only the first bytes, so the last character may be incomplete
 */
export function decodeText(bytes, isCut) {
  for (const encoding of candidates(bytes)) {
    try {
      const text = new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: isCut });
      return BINARY.test(text) ? null : text;
    } catch {
      continue;
    }
  }
  return null;
}

/** The upper half of code page 437, which browsers lack. */
const CP437 = 'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u00a0';

/**
 * Returns a function that decodes the names of one ZIP archive. They are UTF-8, or else in the code page of the system that has made it:
 * 437 by the specification, and GBK on a Chinese Windows.
 * @param {Uint8Array[]} names
 */
export function nameDecoder(names) {
  const [utf8, gbk] = ['utf-8', 'gb18030'].map(encoding => new TextDecoder(encoding));
  const fits = (/** @type {TextDecoder} */ decoder, /** @type {Uint8Array} */ name) => !decoder.decode(name).includes('\ufffd');
  const legacy = names.filter(name => !fits(utf8, name));
  // The common Chinese characters have two bytes above 0xa0, where code page 437 has hardly any letters.
  const hasChinese = (/** @type {Uint8Array} */ name) => name.some((byte, index) => byte >= 0xb0 && name[index + 1] > 0xa0);
  const isChinese = legacy.some(hasChinese) && legacy.every(name => fits(gbk, name));
  const cp437 = (/** @type {Uint8Array} */ name) => Array.from(name, byte => CP437[byte - 128] ?? String.fromCharCode(byte)).join('');
  return (/** @type {Uint8Array} */ name) => (fits(utf8, name) ? utf8.decode(name) : isChinese ? gbk.decode(name) : cp437(name));
}
