/** A photo in the size of a screen, which is a tenth of its bytes. Its thumbnail stands in until it is there. */
import { html, useEffect, useState } from '../../vendor/preact.js';
import { isVisitor } from '../../session.js';
import { t } from '../../text.js';
import { Icon, Trouble, useLoad } from '../../ui.js';
import { fetchPicture, hasThumbnail, keep, PASSING, pictureId, thumbnails, useAddress } from '../files/thumbnail.js';

/** @typedef {import('./content.js').Entry} Entry */

/** These formats can be transparent or animated, so files up to this size are shown as they are. Not to visitors: they can have a location. */
const [DRAWING, ORIGINAL_BYTES_MAX] = [/\.(avif|bmp|png|webp)$/i, 2 << 20];

/** Most browsers cannot decode these formats. */
const FOREIGN = /\.(hei[cf]|tiff?)$/i;

const KEPT = 12;

/** @type {Map<string, Promise<Blob>>} */
const pictures = new Map();

/** Whether a file is a picture that should not be shown as it is. @param {Entry} file */
export const isPhoto = file => !file.blob && (/\.(hei[cf]|jpe?g|tiff?)$/i.test(file.key) || ((file.size > ORIGINAL_BYTES_MAX || isVisitor()) && DRAWING.test(file.key)));

/** Whether a smaller picture is shown in place of a file. @param {Entry} file */
export const isReduced = file => hasThumbnail(file) && isPhoto(file);

/** @param {string} bucket @param {Entry} file */
function load(bucket, file) {
  const id = pictureId(bucket, file);
  const picture = pictures.get(id) ?? fetchPicture(bucket, file, 'large');
  picture.catch(() => pictures.delete(id));
  keep(pictures, id, picture, KEPT);
  return picture;
}

/** The largest picture that the server makes. `smaller` stands in until it is there. @param {{ bucket: string, file: Entry, smaller: string }} properties */
function Converted({ bucket, file, smaller }) {
  const { data, error } = useLoad(signal => fetchPicture(bucket, file, 'full', signal), []);
  return html`${error && html`<p class="caution" role="alert">${t('pictures.noFull')}</p>`}<img src=${useAddress(data) || smaller} alt=${file.name} />`;
}

/**
 * @param {object} properties
 * @param {string} properties.bucket
 * @param {Entry} properties.file
 * @param {Entry[]} properties.neighbours are loaded in advance
 * @param {any} properties.original shows the file itself, on request
 * @param {any} properties.fallback is shown if the server makes no picture
 */
export function Picture({ bucket, file, neighbours, original, fallback }) {
  const id = pictureId(bucket, file);
  const [isFull, setFull] = useState(false);
  const { data, error } = useLoad(async signal => {
    if (!pictures.has(id)) await new Promise(resolve => setTimeout(resolve, PASSING));
    signal.throwIfAborted();
    return load(bucket, file);
  }, []);
  useEffect(() => void ((data || error) && neighbours.filter(isReduced).forEach(file => load(bucket, file))), [data, error]);
  const address = useAddress(data ?? thumbnails.get(id));
  if (error) return isVisitor() && error.code !== 'InvalidRequest' ? html`<${Trouble} error=${error} />` : fallback;
  if (!address) return html`<p class="loading">${t('common.loading')}</p>`;
  const full = FOREIGN.test(file.key) ? html`<${Converted} bucket=${bucket} file=${file} smaller=${address} />` : original;
  return html`<div class="photo">
    ${isFull
      ? html`<div class="document" tabindex="0" role="group" aria-label=${t('pictures.full')}>${full}</div>`
      : html`<img src=${address} alt=${file.name} class=${data ? '' : 'rough'} draggable=${false} onDblClick=${() => setFull(true)} />`}
    <button aria-label=${t('pictures.full')} title=${t('pictures.full')} aria-pressed=${isFull} onClick=${() => setFull(!isFull)}><${Icon} name=${isFull ? 'shrink' : 'enlarge'} /></button>
  </div>`;
}
