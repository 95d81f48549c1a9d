/** A dialog that shows the files of a folder one after the other: with buttons, the arrow keys, or a swipe. */
import { html, useLayoutEffect, useRef, useState } from '../../vendor/preact.js';
import { count, size } from '../../format.js';
import { t } from '../../text.js';
import { Dialog, Icon, Time } from '../../ui.js';
import { Content, kindOf } from './content.js';

/** A finger that moves so far sideways turns to another file, in pixels. */
const SWIPE = 50;

/**
 * Gives the dialog an entry in the history, so that Back closes it and leaves the page below as it is. Returns the function that closes it,
 * and then calls its argument.
 * @param {() => void} close
 */
function useHistory(close) {
  const leaving = useRef(/** @type {{ next?: () => void } | null} */ (null));
  useLayoutEffect(() => {
    history.pushState(null, '');
    const end = () => {
      leaving.current ??= {};
      close();
      leaving.current.next?.();
    };
    addEventListener('popstate', end, { once: true });
    return () => removeEventListener('popstate', end);
  }, []);
  return (/** @type {(() => void) | undefined} */ next = undefined) => {
    if (leaving.current) return;
    leaving.current = { next };
    history.back();
  };
}

/** Whether a finger on this element moves something else: a player, a wide table, or a magnified page. @param {Element} target */
function movesItself(target) {
  const text = target.closest('.document');
  return Boolean(target.closest('audio')) || (text !== null && text.scrollWidth > text.clientWidth) || (visualViewport?.scale ?? 1) > 1.01;
}

/** Returns the listeners of an element that can be swiped. @param {(step: number) => void} turn gets 1 for what is to the right */
function useSwipe(turn) {
  const start = useRef(/** @type {Touch | null} */ (null));
  /** What is shown follows the finger. @param {TouchEvent} event @param {number} x */
  const shift = (event, x) => /** @type {HTMLElement} */ (event.currentTarget).style.setProperty('--shift', `${x}px`);
  return {
    ontouchstart: (/** @type {TouchEvent} */ { touches, target }) => {
      start.current = touches.length === 1 && !movesItself(/** @type {Element} */ (target)) ? touches[0] : null;
    },
    // Otherwise the browser also takes a swipe to the right for Back.
    ontouchmove: (/** @type {TouchEvent} */ event) => {
      const [from, to] = [start.current, event.touches[0]];
      const isSideways = from !== null && Math.abs(from.clientX - to.clientX) > Math.abs(from.clientY - to.clientY);
      if (isSideways && event.cancelable) event.preventDefault();
      shift(event, isSideways ? to.clientX - from.clientX : 0);
    },
    ontouchcancel: (/** @type {TouchEvent} */ event) => shift(event, 0),
    ontouchend: (/** @type {TouchEvent} */ event) => {
      shift(event, 0);
      if (!start.current) return;
      const end = event.changedTouches[0];
      const [x, y] = [start.current.clientX - end.clientX, start.current.clientY - end.clientY];
      start.current = null;
      if (Math.abs(x) > Math.max(SWIPE, 2 * Math.abs(y))) turn(Math.sign(x));
    },
  };
}

/**
 * @template {import('./content.js').Entry} T
 * @param {object} properties
 * @param {string} properties.bucket of the files that name none
 * @param {T[]} properties.files
 * @param {T} properties.first
 * @param {(file: T, leave: (next: () => void) => void) => any} properties.tools buttons for the file that is shown
 * @param {() => void} properties.close
 */
export function Viewer({ bucket, files, first, tools, close }) {
  const [file, setFile] = useState(first);
  const index = files.indexOf(file);
  const leave = useHistory(close);
  const go = (/** @type {number} */ step) => setFile(file => files[files.indexOf(file) + step] ?? file);
  const turn = (/** @type {number} */ step) => go(document.dir === 'rtl' ? -step : step);
  useLayoutEffect(() => {
    /** The arrow keys turn to the next file, unless they scroll or wind. @param {KeyboardEvent} event */
    const press = event => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (step && !event.altKey && !(/** @type {HTMLElement} */ (event.target).closest('video, audio, pre, .document, .menu'))) turn(step);
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, [files]);
  const swipe = useSwipe(turn);
  const isGallery = ['image', 'video'].includes(kindOf(first.name) ?? '');
  const neighbours = [files[index + 1], files[index - 1]].filter(other => other && other.bucket === file.bucket);
  const isTrack = (/** @type {T} */ { name, size }) => kindOf(name) === 'audio' && size > 0;
  const onTrackEnd = () => setFile(files.slice(index + 1).find(next => isTrack(next) && next.key !== file.key) ?? file);
  return html`<${Dialog} title=${file.name} class=${isGallery ? 'preview viewer gallery' : 'preview viewer'} onClose=${() => leave()}>
    <div class="tools">
      <small class="grow">${count(index + 1)} / ${count(files.length)}<span> · ${size(file.size)}${file.modified && html` · <${Time} date=${file.modified} />`}</span></small>
      <button class="plain turn previous" aria-label=${t('preview.previous')} disabled=${index <= 0} onClick=${() => go(-1)}><${Icon} name="next" class="back" /></button>
      <button class="plain turn" aria-label=${t('preview.next')} disabled=${index === files.length - 1} onClick=${() => go(1)}><${Icon} name="next" /></button>
      ${tools(file, leave)}
    </div>
    <div class="stage" ...${swipe}><${Content} key=${isTrack(file) ? 'player' : `${file.earlier ?? file.version}/${file.bucket}/${file.key}`} bucket=${file.bucket ?? bucket} ...${{ file, neighbours, onTrackEnd }} /></div>
  <//>`;
}
