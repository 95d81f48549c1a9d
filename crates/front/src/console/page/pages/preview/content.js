/**
 * Shows a file without running anything in it: SVG only as an image, HTML only as text. The server also forbids scripts in objects, in case
 * somebody opens one in a tab.
 */
import { html, useEffect, useMemo, useState } from '../../vendor/preact.js';
import { isVisitor } from '../../session.js';
import { t } from '../../text.js';
import { Empty, Icon, Lazy, Trouble, useLoad } from '../../ui.js';
import { useAddress } from '../files/thumbnail.js';
import { decodeText } from './encodings.js';
import { isPhoto, isReduced, Picture } from './picture.js';
import { addressOf, read } from './source.js';

/** @typedef {{ bucket?: string, key: string, name: string, size: number, modified?: string, etag?: string | null, version?: string, earlier?: string, blob?: Blob, isDeleted?: boolean, motion?: Entry }} Entry */

const KINDS = /** @type {[string, RegExp][]} */ ([
  ['image', /\.(avif|bmp|gif|hei[cf]|ico|jpe?g|png|svg|tiff?|webp)$/i],
  ['video', /\.(3gp|avi|flv|m4v|mkv|mov|mp4|mpe?g|ogv|rmvb|webm|wmv)$/i],
  ['audio', /\.(aac|flac|m4a|mp3|oga|ogg|opus|wav)$/i],
  ['pdf', /\.pdf$/i],
  ['office', /\.(doc[mx]?|od[pst]|pp[st]x?|rtf|xls[mx]?)$/i],
  ['archive', /\.zip$/i],
]);

/** The beginning of a text that is shown, in bytes. */
const TEXT_BYTES = 256 << 10;

/** A PDF is loaded as a whole, because the browser shows none that comes with the security policy of objects. */
const PDF_BYTES_MAX = 200 << 20;

/** @param {string} name */
export const kindOf = name => KINDS.find(([, ending]) => ending.test(name))?.[0];

/** @param {{ bucket: string, file: Entry, kind?: string, neighbours?: Entry[], onTrackEnd?: () => void }} properties the neighbours are likely to be shown next */
export function Content({ bucket, file, kind = kindOf(file.name), neighbours = [], onTrackEnd }) {
  if (file.size === 0) return html`<${Empty} icon="file" title=${t('preview.empty')} />`;
  if (kind === 'pdf' && navigator.pdfViewerEnabled && file.size <= PDF_BYTES_MAX) return html`<${Pdf} bucket=${bucket} file=${file} />`;
  if (kind === 'pdf') return html`<${Lazy} load=${() => import('./pdf.js')} bucket=${bucket} file=${file} />`;
  if (kind === 'office') return file.blob ? html`<${None} />` : html`<${Lazy} load=${() => import('./office.js')} bucket=${bucket} file=${file} />`;
  if (kind === 'archive') return html`<${Lazy} load=${() => import('./archive.js')} bucket=${bucket} file=${file} />`;
  // A blob of the type SVG would have the origin of the page.
  if (!kind || (file.blob && /\.svg$/i.test(file.name))) return html`<${Text} bucket=${bucket} file=${file} />`;
  const original = html`<${Media} ...${{ kind, bucket, file, onTrackEnd }} />`;
  const fallback = isVisitor() ? html`<${Unshown} bucket=${bucket} file=${file} text=${t('preview.download')} />` : original;
  const shown = isReduced(file) ? html`<${Picture} ...${{ bucket, file, neighbours, original, fallback }} />` : isPhoto(file) ? fallback : original;
  return file.motion ? html`<${LivePhoto} bucket=${bucket} film=${file.motion}>${shown}<//>` : shown;
}

/** A photo with a button that plays its film. @param {{ bucket: string, film: Entry, children: any }} properties */
function LivePhoto({ bucket, film, children }) {
  const [isPlaying, setPlaying] = useState(false);
  return html`<button class="live" aria-pressed=${isPlaying} onClick=${() => setPlaying(!isPlaying)}><${Icon} name="play" />${t('pictures.live')}</button>
    ${isPlaying ? html`<${Media} kind="video" bucket=${bucket} file=${film} />` : children}`;
}

const None = () => html`<${Empty} icon="file" title=${t('preview.none')} />`;

/** The browser does not tell why it cannot show a file, so the server is asked whether it still gives it. @param {{ bucket: string, file: Entry, text: string }} properties */
export function Unshown({ bucket, file, text }) {
  const { error, isLoading } = useLoad(signal => read(bucket, file, signal, 0, 1), []);
  if (isLoading) return html`<p class="loading">${t('common.loading')}</p>`;
  return error ? html`<${Trouble} error=${error} />` : html`<${Empty} icon="file" title=${text} />`;
}

/**
 * Images and films load their own data, films only the part that is played. One player plays all tracks: phones start no new one without a tap.
 * @param {{ kind: string, bucket: string, file: Entry, onTrackEnd?: () => void }} properties
 */
function Media({ kind, bucket, file, onTrackEnd }) {
  const [broken, setBroken] = useState('');
  const [isSoundOnly, setSoundOnly] = useState(false);
  const unpacked = useAddress(file.blob);
  // Not in an effect, which waits for a frame that a hidden tab does not draw.
  const { source, error } = useMemo(() => {
    const query = /\.svg$/i.test(file.name) ? { 'response-content-type': 'image/svg+xml' } : undefined;
    try {
      return { source: unpacked || addressOf(bucket, file, query) };
    } catch (error) {
      return { error };
    }
  }, [file.key, file.version, file.earlier]);
  if (!source) return html`<${Trouble} error=${error} />`;
  if (broken === source) return html`<${Unshown} bucket=${bucket} file=${file} text=${t(kind === 'video' ? 'preview.unplayable' : 'preview.broken')} />`;
  const onError = () => setBroken(source);
  if (kind === 'image') return html`<img src=${source} alt=${file.name} onError=${onError} />`;
  if (kind === 'audio') return html`<audio src=${source} aria-label=${file.name} controls autoplay onError=${onError} onEnded=${onTrackEnd} />`;
  /** A browser without a decoder for the picture plays the sound, and reports no error. @param {{ target: HTMLVideoElement }} event */
  const measure = ({ target }) => setSoundOnly(target.videoWidth === 0);
  return html`${isSoundOnly && html`<p class="caution" role="alert">${t('preview.soundOnly')}</p>`}
    <video src=${source} aria-label=${file.name} controls autoplay onError=${onError} onLoadedData=${measure} onResize=${measure} />`;
}

/** @param {{ bucket: string, file: Entry }} properties */
function Pdf({ bucket, file }) {
  const { data, error } = useLoad(async signal => {
    const content = await read(bucket, file, signal);
    // With this type, the browser shows it as a PDF whatever it is.
    return URL.createObjectURL(new Blob([content], { type: 'application/pdf' }));
  }, []);
  useEffect(() => () => data && URL.revokeObjectURL(data), [data]);
  if (error) return html`<${Trouble} error=${error} />`;
  return data ? html`<iframe src=${`${data}#navpanes=0&view=FitH`} title=${file.name} />` : html`<p class="loading">${t('common.loading')}</p>`;
}

/** @param {{ text: string, isCut: boolean }} properties */
const Plain = ({ text, isCut }) => html`<pre tabindex="0">${text}</pre>${isCut && html`<small>${t('preview.beginning')}</small>`}`;

/** Loads the component that shows a text with this name. @param {string} name */
async function viewOf(name) {
  if (/\.(md|markdown)$/i.test(name)) return (await import('./markdown.js')).default;
  return /\.[ct]sv$/i.test(name) ? (await import('./csv.js')).default : Plain;
}

/** The beginning of a file, if it is a text. @param {{ bucket: string, file: Entry }} properties */
function Text({ bucket, file }) {
  const isCut = file.size > TEXT_BYTES;
  const { data, error } = useLoad(async signal => {
    const [reply, View] = await Promise.all([read(bucket, file, signal, 0, TEXT_BYTES), viewOf(file.name)]);
    return { View, text: decodeText(new Uint8Array(await reply.arrayBuffer()), isCut) };
  }, []);
  if (error) return html`<${Trouble} error=${error} />`;
  if (!data) return html`<p class="loading">${t('common.loading')}</p>`;
  return data.text === null ? html`<${None} />` : html`<${data.View} text=${data.text} name=${file.name} isCut=${isCut} />`;
}
