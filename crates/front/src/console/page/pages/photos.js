/**
 * The photos and films of all places, by the days on which they were taken. The address has the month at which the list begins.
 * The server sends the time on the clock of the camera as if it were UTC.
 */
import { html, useEffect, useMemo, useRef, useState } from '../vendor/preact.js';
import { locale, t } from '../text.js';
import { Empty, Page, Trouble } from '../ui.js';
import { openLoaded } from './files/actions.js';
import { fileCall, toEntry } from './files/calls.js';
import { useListing } from './files/entries.js';
import { folderItem, placeOf } from './files/list.js';
import { Thumbnail, useNear } from './files/thumbnail.js';

/** @typedef {import('./files/listing.js').Entry} Entry */
/** @typedef {Entry & { duration?: number, motion?: Entry }} Photo */
/** @typedef {{ months?: string[], isPending?: boolean, isPartial?: boolean }} Overview */

/** Lengths of `2026-07` and of `2026-07-12`. */
const [MONTH, DAY] = [7, 10];

/** A time without a zone, which the browser shows as it is. @param {number} seconds */
const localTime = seconds => new Date(1000 * seconds).toISOString().slice(0, 19);

/** Such as `1:05` or `1:02:05`. @param {number} milliseconds */
function playingTime(milliseconds) {
  const seconds = Math.max(1, Math.round(milliseconds / 1000));
  return `${Math.floor(seconds / 3600)}:${localTime(seconds).slice(-5)}`.replace(/^0:0?/, '');
}

/**
 * @param {string} month of the first page; empty for the newest @param {any} next @param {AbortSignal} signal
 * @param {boolean} isFirst The first request of a visit accepts an outdated page. That is pending, so a reload follows.
 */
async function loadPage(month, next, signal, isFirst) {
  const [year, number] = month.split('-').map(Number);
  const end = Date.UTC(year, number) / 1000;
  const after = next ?? (Number.isNaN(end) ? null : [end, '', '']);
  const reply = await fileCall('timeline', { zone: -60 * new Date().getTimezoneOffset(), after, accepts_outdated: isFirst }, signal);
  const toPhoto = (/** @type {any} */ item) => ({ ...toEntry(item), modified: localTime(item.taken), duration: item.duration, motion: item.motion && toEntry(item.motion) });
  const months = reply.months.map((/** @type {number} */ start) => localTime(start).slice(0, MONTH)).reverse();
  return { entries: reply.entries.map(toPhoto), next: reply.next, facts: { months, isPending: reply.pending, isPartial: !reply.complete } };
}

/** Lets the server read the capture dates that it lacks, in one pass. @param {boolean} isPending @param {() => void} reload */
function useCaptureDates(isPending, reload) {
  const [state, setState] = useState({ read: 0, failed: 0, isDone: false, error: undefined });
  const [pass, setPass] = useState(0);
  useEffect(() => {
    if (!isPending) return;
    const abort = new AbortController();
    const run = async () => {
      let [read, failed, after] = [0, 0, null];
      do {
        setState({ read, failed, isDone: false, error: undefined });
        const batch = await fileCall('capture-dates', { after }, abort.signal);
        [read, failed, after] = [read + batch.read, failed + batch.failed, batch.next];
      } while (after);
      reload();
      // More files may have arrived meanwhile.
      if (read > 0) setPass(pass + 1);
      else setState({ read, failed, isDone: true, error: undefined });
    };
    run().catch(error => abort.signal.aborted || setState({ read: 0, failed: 0, isDone: true, error }));
    return () => abort.abort();
  }, [isPending, reload, pass]);
  return state;
}

/** Groups photos by the beginning of their times. @param {Photo[]} photos @param {number} length */
function grouped(photos, length) {
  /** @type {Map<string, Photo[]>} */
  const groups = new Map();
  for (const photo of photos) {
    const period = photo.modified.slice(0, length);
    if (!groups.get(period)?.push(photo)) groups.set(period, [photo]);
  }
  return [...groups];
}

/** @param {Intl.DateTimeFormatOptions} options */
function periodNames(options) {
  const { format } = new Intl.DateTimeFormat(locale, { ...options, timeZone: 'UTC' });
  return (/** @type {string} */ period) => format(new Date(period));
}

/** @param {Photo[]} files @param {(month: string) => string} monthName */
function sections(files, monthName) {
  const dayName = periodNames({ weekday: 'short', month: 'short', day: 'numeric' });
  /** @param {Photo} first */
  const open = first => openLoaded(import('./files/preview.js'), 'Preview', { files, first, place: placeOf(first), placeOf, more: folderItem });
  /** @param {Photo} photo */
  const tile = photo => html`<li key=${`${photo.bucket}/${photo.key}`}>
    <button aria-label=${photo.name} title=${photo.name} onClick=${() => open(photo)}><${Thumbnail} bucket=${photo.bucket} entry=${photo} /></button>
    ${(photo.duration || photo.motion) && html`<small>${photo.duration ? playingTime(photo.duration) : t('pictures.live')}</small>`}
  </li>`;
  return grouped(files, MONTH).map(([month, photos]) => html`<section key=${month}>
    <h2>${monthName(month)}</h2>
    ${grouped(photos, DAY).map(([day, photos]) => html`<div key=${day}><h3>${dayName(day)}</h3><ul>${photos.map(tile)}</ul></div>`)}
  </section>`);
}

/** Loads the next page when it comes near the screen. @param {{ more: () => void }} properties */
function End({ more }) {
  const element = useRef(/** @type {Element | null} */ (null));
  const isNear = useNear(element, '1000px');
  useEffect(() => void (isNear && more()), [isNear]);
  return html`<p class="loading" ref=${element}>${t('common.loading')}</p>`;
}

/** @param {{ path: string[] }} properties */
export default function Photos({ path: [month = ''] }) {
  const requests = useRef(0);
  const { entries, facts, isComplete, error, more, reload } = useListing((next, signal) => loadPage(month, next, signal, requests.current++ === 0), '', [month]);
  const { months = [], isPending = false, isPartial } = /** @type {Overview} */ (facts);
  const dates = useCaptureDates(isPending, reload);
  const monthName = periodNames({ year: 'numeric', month: 'long' });
  const shown = useMemo(() => sections(entries, monthName), [entries, locale]);
  const end = useMemo(() => html`<${End} key=${{}} more=${more} />`, [entries, more]);
  return html`<${Page} title=${t('places.photos')}>
      ${months.length > 0 && html`<select aria-label=${t('pictures.month')} onChange=${(/** @type {any} */ event) => location.assign(`#/photos/${event.target.value}`)}>
        ${['', ...months].map(one => html`<option value=${one} selected=${one === month}>${one ? monthName(one) : t('pictures.newest')}</option>`)}
      </select>`}
    <//>
    ${isPending && html`<${Trouble} error=${dates.error} />`}
    ${isPending && !dates.isDone && html`<p class="status" role="status">${t('pictures.reading', { number: dates.read })}</p>`}
    ${isPending && dates.isDone && dates.failed > 0 && html`<p class="status" role="status">${t('pictures.unread', { number: dates.failed })}</p>`}
    ${isPartial && html`<p class="status">${t('pictures.partial')}</p>`}
    <div class="timeline">${shown}</div>
    <${Trouble} error=${error} />
    ${!isComplete && !error && end}
    ${isComplete && entries.length === 0 && html`<${Empty} icon="image" title=${t('pictures.none')} />`}`;
}
