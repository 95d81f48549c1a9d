/**
 * Shows a file without running anything in it: SVG only as an image, HTML only as text. The server also forbids scripts in objects, in case
 * somebody opens one in a tab.
 */
import { html, useEffect, useState } from '../../vendor/preact.js';
import { link, s3 } from '../../client.js';
import { size } from '../../format.js';
import { t } from '../../text.js';
import { Dialog, Empty, Icon, Menu, Problem, Time, useLoad } from '../../ui.js';
import { ACTIONS } from './actions.js';
import { download } from './download.js';

/** @typedef {import('./listing.js').Entry} Entry */
/** @typedef {import('./actions.js').Place} Place */

const KINDS = /** @type {[string, RegExp][]} */ ([
  ['image', /\.(avif|bmp|gif|ico|jpe?g|png|svg|webp)$/i],
  ['video', /\.(m4v|mkv|mov|mp4|ogv|webm)$/i],
  ['audio', /\.(aac|flac|m4a|mp3|oga|ogg|opus|wav)$/i],
  ['pdf', /\.pdf$/i],
]);

/** The beginning of a text that is shown, in bytes. */
const TEXT_BYTES = 256 << 10;

/** A PDF is loaded as a whole, because the browser shows none that comes with the security policy of objects. */
const PDF_BYTES_MAX = 200 << 20;

/** The link of a film is used as long as it plays, in seconds. */
const LINK_SECONDS = 12 * 3600;

/** @param {{ files: Entry[], first: Entry, place: Place, close: () => void }} properties */
export function Preview({ files, first, place, close }) {
  const [index, setIndex] = useState(() => files.indexOf(first));
  const file = files[index];
  useEffect(() => {
    /** The arrow keys turn to the next file, unless they scroll or wind. @param {KeyboardEvent} event */
    const turn = event => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (!step || /** @type {HTMLElement} */ (event.target).closest('video, audio, pre, .menu')) return;
      setIndex(index => Math.min(Math.max(index + (document.dir === 'rtl' ? -step : step), 0), files.length - 1));
    };
    addEventListener('keydown', turn);
    return () => removeEventListener('keydown', turn);
  }, []);
  const items = () =>
    ACTIONS.filter(action => action.id !== 'download' && action.isFor([file], place)).map(action => ({
      ...action,
      title: t(action.title),
      run: () => {
        close();
        action.run([file], place);
      },
    }));
  return html`<${Dialog} title=${file.name} class="preview" onClose=${close}>
    <div class="tools">
      <small class="grow">${size(file.size)} · <${Time} date=${file.modified} /></small>
      <button class="plain" aria-label=${t('files.previous')} disabled=${index === 0} onClick=${() => setIndex(index - 1)}><${Icon} name="next" class="back" /></button>
      <button class="plain" aria-label=${t('files.next')} disabled=${index === files.length - 1} onClick=${() => setIndex(index + 1)}><${Icon} name="next" /></button>
      <button onClick=${() => download(place.bucket, file)}><${Icon} name="download" />${t('files.download')}</button>
      <${Menu} label=${t('files.actions')} items=${items} />
    </div>
    <${Content} key=${file.key} bucket=${place.bucket} file=${file} />
  <//>`;
}

/** @param {{ bucket: string, file: Entry }} properties */
export function Content({ bucket, file }) {
  const kind = KINDS.find(([, ending]) => ending.test(file.name))?.[0];
  if (file.size === 0) return html`<${Empty} icon="file" title=${t('files.emptyFile')} />`;
  if (kind === 'pdf' && navigator.pdfViewerEnabled && file.size <= PDF_BYTES_MAX) return html`<${Pdf} bucket=${bucket} file=${file} />`;
  if (kind && kind !== 'pdf') return html`<${Media} kind=${kind} bucket=${bucket} file=${file} />`;
  return html`<${Text} bucket=${bucket} file=${file} />`;
}

const None = () => html`<${Empty} icon="file" title=${t('files.noPreview')} />`;

/** Images and films load their own data, films only the part that is played. @param {{ kind: string, bucket: string, file: Entry }} properties */
function Media({ kind, bucket, file }) {
  const [isBroken, setBroken] = useState(false);
  const { data: source, error } = useLoad(async () => {
    /** @type {Record<string, string>} */
    const query = /\.svg$/i.test(file.name) ? { 'response-content-type': 'image/svg+xml' } : {};
    return link(bucket, file.key, { query, seconds: LINK_SECONDS });
  }, []);
  if (error) return html`<${Problem} error=${error} />`;
  if (isBroken) return html`<${None} />`;
  const onError = () => setBroken(true);
  if (!source) return null;
  if (kind === 'image') return html`<img src=${source} alt=${file.name} onError=${onError} />`;
  if (kind === 'audio') return html`<audio src=${source} aria-label=${file.name} controls autoplay onError=${onError} />`;
  return html`<video src=${source} aria-label=${file.name} controls autoplay onError=${onError} />`;
}

/** @param {{ bucket: string, file: Entry }} properties */
function Pdf({ bucket, file }) {
  const { data, error } = useLoad(async signal => {
    const content = await (await s3('GET', bucket, file.key, { signal })).arrayBuffer();
    // With this type, the browser shows it as a PDF whatever it is.
    return URL.createObjectURL(new Blob([content], { type: 'application/pdf' }));
  }, []);
  useEffect(() => () => data && URL.revokeObjectURL(data), [data]);
  if (error) return html`<${Problem} error=${error} />`;
  return data ? html`<iframe src=${data} title=${file.name} />` : html`<p class="loading">${t('common.loading')}</p>`;
}

/** The beginning of a file, if it is a text. @param {{ bucket: string, file: Entry }} properties */
function Text({ bucket, file }) {
  const { data, error } = useLoad(async signal => {
    const content = await (await s3('GET', bucket, file.key, { headers: { range: `bytes=0-${TEXT_BYTES - 1}` }, signal })).arrayBuffer();
    // A character can be cut off at the end, which is not an error of the file.
    const text = new TextDecoder('utf-8').decode(content, { stream: true });
    return /[\0-\x08\x0e-\x1a\ufffd]/.test(text) ? null : text;
  }, []);
  if (error) return html`<${Problem} error=${error} />`;
  if (data === null) return html`<${None} />`;
  return html`<pre tabindex="0">${data}</pre>${file.size > TEXT_BYTES && html`<small>${t('files.beginning')}</small>`}`;
}
