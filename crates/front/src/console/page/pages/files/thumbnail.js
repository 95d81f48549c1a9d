/** Small pictures of files. The server makes them when they are first asked for, so the page asks only for those near the screen. */
import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from '../../vendor/preact.js';
import { send } from '../../client.js';
import { Icon } from '../../icons.js';
import { session } from '../../session.js';
import { FileIcon } from './kinds.js';

/** @typedef {import('../preview/content.js').Entry} Entry */

const [PARALLEL, ATTEMPTS, KEPT, SOURCE_BYTES_MAX] = [4, 5, 1000, 64 << 20];

/** A file that is on the screen for a shorter time is only passing by, in milliseconds. */
export const PASSING = 80;

const PICTURE = /\.(avif|bmp|gif|hei[cf]|jpe?g|png|tiff?|webp)$/i;
const FILM = /\.(3gp|m4v|mkv|mov|mp4|webm)$/i;

/** Whether to ask for a picture of a file. Some formats need programs that the server may lack. @param {Entry} file */
export const hasThumbnail = ({ key, size, isDeleted }) => (FILM.test(key) || (PICTURE.test(key) && size <= SOURCE_BYTES_MAX)) && size > 0 && !isDeleted;

/** It changes with the content, and with the person who looks. @param {string} bucket @param {Entry} file */
export const pictureId = (bucket, { key, size, etag, version, earlier }) => JSON.stringify([session()?.arn, bucket, key, size, etag, earlier ?? version]);

/** The latest thumbnails; `null` if the server has refused. @type {Map<string, Blob | null>} */
export const thumbnails = new Map();

/** Sets a value, and forgets the oldest one of a full map. @template T @param {Map<string, T>} map @param {string} id @param {T} value @param {number} max */
export function keep(map, id, value, max) {
  map.delete(id);
  if (map.set(id, value).size > max) map.delete(map.keys().next().value ?? '');
}

/** @param {string} bucket @param {Entry} file @param {'small' | 'large' | 'full' | 'document'} size @param {AbortSignal} [signal] */
export const fetchPicture = async (bucket, { key, version, earlier }, size, signal) =>
  (await send('GET', '/-/thumbnail', { query: { bucket, key, size, ...(version && { versionId: version }), ...(earlier && { earlier }) }, signal })).blob();

/** @type {(() => void)[]} */
const waiting = [];
let running = 0;

/** Runs a request when there are few others. @template T @param {() => Promise<T>} run */
async function inTurn(run) {
  if (running < PARALLEL) running++;
  else await new Promise(resolve => waiting.push(() => resolve(undefined)));
  return run().finally(() => (waiting.length > 0 ? waiting.shift()?.() : running--));
}

/** Asks again while the server is busy. @param {string} bucket @param {Entry} file @param {AbortSignal} signal */
async function load(bucket, file, signal) {
  for (let attempt = 0; ; attempt++) {
    await new Promise(resolve => setTimeout(resolve, attempt ? 500 * 2 ** attempt : PASSING));
    try {
      // The server finishes an aborted request too, so fast scrolling would fill its queue.
      return await inTurn(async () => (signal.throwIfAborted(), fetchPicture(bucket, file, 'small')));
    } catch (/** @type {any} */ error) {
      if (error.status >= 400 && error.status < 500 && error.status !== 429) return null;
      if (signal.aborted || attempt === ATTEMPTS) throw error;
    }
  }
}

/** Whether an element is on the screen, or within a distance of it. @param {{ current: Element | null }} element @param {string} rootMargin */
export function useNear(element, rootMargin) {
  const [isNear, setNear] = useState(false);
  useLayoutEffect(() => {
    const target = /** @type {Element} */ (element.current);
    const observer = new IntersectionObserver(changes => setNear(changes[changes.length - 1].isIntersecting), { root: target.closest('.document'), rootMargin });
    observer.observe(target);
    return () => observer.disconnect();
  }, []);
  return isNear;
}

/** An address of a picture, as long as the component is there. @param {Blob | null | undefined} blob */
export function useAddress(blob) {
  const address = useMemo(() => (blob ? URL.createObjectURL(blob) : ''), [blob]);
  useLayoutEffect(() => () => URL.revokeObjectURL(address), [address]);
  return address;
}

/** @param {{ bucket: string, entry: Entry, id: string }} properties */
function Loaded({ bucket, entry, id }) {
  const element = useRef(/** @type {Element | null} */ (null));
  const [blob, setBlob] = useState(thumbnails.get(id));
  const isNear = useNear(element, '300px');
  useEffect(() => {
    if (!isNear || blob !== undefined) return;
    const abort = new AbortController();
    const show = (/** @type {Blob | null} */ blob) => {
      keep(thumbnails, id, blob, KEPT);
      setBlob(blob);
    };
    load(bucket, entry, abort.signal).then(show, () => {}); // The icon stays.
    return () => abort.abort();
  }, [isNear]);
  const address = useAddress(blob);
  return html`<i class=${blob === undefined ? 'thumb awaited' : 'thumb'} ref=${element}>
    ${address ? html`<img src=${address} alt="" draggable=${false} onError=${() => setBlob(null)} />` : html`<${FileIcon} name=${entry.name} />`}
    ${address && FILM.test(entry.key) && html`<${Icon} name="play" />`}
  </i>`;
}

/** The picture of a file, or else the icon of its kind. Without a bucket it is always the icon. @param {{ bucket?: string, entry: Entry & { isFolder?: boolean } }} properties */
export function Thumbnail({ bucket, entry }) {
  if (!bucket || !hasThumbnail(entry)) return html`<i class="thumb"><${FileIcon} name=${entry.name} isFolder=${entry.isFolder} /></i>`;
  const id = pictureId(bucket, entry);
  return html`<${Loaded} key=${id} ...${{ bucket, entry, id }} />`;
}
