/** QR codes, with which a phone opens a link. */
import { html, useMemo } from '../../vendor/preact.js';
import { encode } from '../../vendor/uqr.js';
import { t } from '../../text.js';

/** Scanners need a light margin of so many squares. */
const MARGIN = 4;

/** Returns the width of the code and the path of its dark squares, or `null` if the text does not fit into a code. @param {string} text */
function draw(text) {
  try {
    const { size, data } = encode(text, { ecc: 'M', border: MARGIN });
    return { size, path: data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join('') };
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Black on white in both themes, because not all scanners read the reverse. @param {{ text: string }} properties */
export function QrCode({ text }) {
  const code = useMemo(() => draw(text), [text]);
  return code && html`<svg class="qr" role="img" aria-label=${t('visit.qrCode')} viewBox=${`0 0 ${code.size} ${code.size}`} shape-rendering="crispEdges">
    <rect width=${code.size} height=${code.size} fill="#fff" /><path d=${code.path} fill="#000" />
  </svg>`;
}
