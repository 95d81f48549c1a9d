/** A PDF in a browser that has no viewer of its own, as on phones. Only the pages near the screen are drawn. Nothing in it is run. */
import { html, useEffect, useRef, useState } from '../../vendor/preact.js';
import { getDocument, GlobalWorkerOptions } from '../../vendor/pdf.js';
import { t } from '../../text.js';
import { Empty, useLoad } from '../../ui.js';
import { useNear } from '../files/thumbnail.js';
import { Unshown } from './content.js';
import { addressOf } from './source.js';

/** @typedef {import('../../vendor/pdf.js').PdfDocument} PdfDocument */

const vendor = (/** @type {string} */ path) => new URL(`../../vendor/${path}`, import.meta.url).href;

GlobalWorkerOptions.workerSrc = vendor('pdf-worker.js');

/** Phones refuse larger canvases, and a document can claim any number of pages. */
const [PIXELS_MAX, PAGES_MAX] = [5e6, 3000];

const OPTIONS = { useWasm: false, cMapUrl: vendor('pdf/'), wasmUrl: vendor('pdf/'), disableAutoFetch: true, disableStream: true, rangeChunkSize: 1 << 19, verbosity: 0 };

/** @param {PdfDocument} pdf @param {number} number @param {HTMLCanvasElement} canvas @param {AbortSignal} signal */
async function draw(pdf, number, canvas, signal) {
  const page = await pdf.getPage(number);
  signal.throwIfAborted();
  const { width, height } = page.getViewport({ scale: 1 });
  // People magnify a page with their fingers, so it has more pixels than the screen. With more than twice as many, thin strokes drop out.
  const scale = Math.min((canvas.clientWidth * Math.max(1.5 * devicePixelRatio, 2)) / width, Math.sqrt(PIXELS_MAX / (width * height)));
  Object.assign(canvas, { width: width * scale, height: height * scale });
  const task = page.render({ canvas, viewport: page.getViewport({ scale }) });
  signal.addEventListener('abort', () => {
    task.cancel();
    page.cleanup();
  });
  await task.promise;
  const lacksImage = [...page.objs, ...page.commonObjs].some(([, content]) => content === null);
  const { items } = await page.getTextContent().catch(() => ({ items: [] }));
  return { ratio: width / height, lacksImage, text: items.map(item => item.str).join(' ') };
}

/** @param {{ pdf: PdfDocument, number: number, ratio: number }} properties */
function Sheet({ pdf, number, ratio }) {
  const canvas = useRef(/** @type {HTMLCanvasElement | null} */ (null));
  const [drawn, setDrawn] = useState({ ratio, lacksImage: false, text: '' });
  const isNear = useNear(canvas, '100%');
  useEffect(() => {
    const element = canvas.current;
    if (!isNear || !element) return;
    const abort = new AbortController();
    draw(pdf, number, element, abort.signal).then(setDrawn, () => abort.signal.aborted || setDrawn({ ...drawn, lacksImage: true }));
    return () => {
      abort.abort();
      element.width = element.height = 1; // Frees the memory.
    };
  }, [isNear]);
  return html`<figure>
    <canvas ref=${canvas} style=${{ aspectRatio: String(drawn.ratio) }} aria-hidden="true" />
    <p class="hidden">${drawn.text}</p>
    <figcaption>${t('pictures.page', { number, total: pdf.numPages })}${drawn.lacksImage && ` · ${t('pictures.incomplete')}`}</figcaption>
  </figure>`;
}

/** @param {{ bucket: string, file: import('./content.js').Entry }} properties */
export default function PdfPages({ bucket, file }) {
  const { data, error } = useLoad(async signal => {
    const source = file.blob ? { data: await file.blob.arrayBuffer() } : { url: addressOf(bucket, file) };
    signal.throwIfAborted();
    const task = getDocument({ ...OPTIONS, ...source });
    signal.addEventListener('abort', () => task.destroy());
    const pdf = await task.promise;
    const { width, height } = (await pdf.getPage(1)).getViewport({ scale: 1 });
    return { pdf, ratio: width / height };
  }, []);
  if (error?.name === 'PasswordException') return html`<${Empty} icon="pdf" title=${t('pictures.lockedPdf')} />`;
  if (error) return html`<${Unshown} bucket=${bucket} file=${file} text=${t('pictures.badPdf')} />`;
  if (!data) return html`<p class="loading">${t('common.loading')}</p>`;
  return html`<div class="document sheets" tabindex="0" role="group" aria-label=${file.name}>
    ${Array.from({ length: Math.min(data.pdf.numPages, PAGES_MAX) }, (_, index) => html`<${Sheet} ...${data} number=${index + 1} />`)}
    ${data.pdf.numPages > PAGES_MAX && html`<small>${t('preview.beginning')}</small>`}
  </div>`;
}
