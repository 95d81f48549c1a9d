/** A dialog that shows the files of a folder one after the other: with buttons, the arrow keys, or a swipe. */
import { html, useLayoutEffect, useRef, useState } from '../../vendor/preact.js';
import { size } from '../../format.js';
import { t } from '../../text.js';
import { Dialog, Icon, Time } from '../../ui.js';
import { Content } from './content.js';

/** A finger that moves so far sideways turns to another file, in pixels. */
const SWIPE = 50;

/** Whether a finger on this element moves something else: a player, a wide table, or a magnified page. @param {Element} target */
function movesItself(target) {
  const text = target.closest('.document');
  return Boolean(target.closest('audio')) || (text !== null && text.scrollWidth > text.clientWidth) || (visualViewport?.scale ?? 1) > 1.01;
}

/** Returns the listeners of an element that can be swiped. @param {(step: number) => void} turn gets 1 for what is to the right */
function useSwipe(turn) {
  const start = useRef(/** @type {Touch | null} */ (null));
  return {
    ontouchstart: (/** @type {TouchEvent} */ { touches, target }) => {
      start.current = touches.length === 1 && !movesItself(/** @type {Element} */ (target)) ? touches[0] : null;
    },
    ontouchend: (/** @type {TouchEvent} */ { changedTouches: [end] }) => {
      if (!start.current) return;
      const [x, y] = [start.current.clientX - end.clientX, start.current.clientY - end.clientY];
      start.current = null;
      if (Math.abs(x) > Math.max(SWIPE, 2 * Math.abs(y))) turn(Math.sign(x));
    },
  };
}

/**
 * @template {import('./content.js').Entry & { bucket?: string }} T
 * @param {object} properties
 * @param {string} properties.bucket of files that name none
 * @param {T[]} properties.files
 * @param {T} properties.first
 * @param {(file: T) => any} properties.tools buttons for the file that is shown
 * @param {() => void} properties.close
 */
export function Viewer({ bucket, files, first, tools, close }) {
  const [file, setFile] = useState(first);
  const index = files.indexOf(file);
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
  return html`<${Dialog} title=${file.name} class="preview viewer" onClose=${close}>
    <div class="tools">
      <small class="grow">${size(file.size)}${file.modified && html`<span> · <${Time} date=${file.modified} /></span>`}</small>
      <button class="plain" aria-label=${t('preview.previous')} disabled=${index <= 0} onClick=${() => go(-1)}><${Icon} name="next" class="back" /></button>
      <button class="plain" aria-label=${t('preview.next')} disabled=${index === files.length - 1} onClick=${() => go(1)}><${Icon} name="next" /></button>
      ${tools(file)}
    </div>
    <div class="stage" ...${swipe}><${Content} key=${`${file.bucket}/${file.key}`} bucket=${file.bucket ?? bucket} file=${file} /></div>
  <//>`;
}
