/** Dragging: files from the computer are uploaded, and entries of the list are moved. Every link to a folder is a target. */
import { useLayoutEffect, useState } from '../../vendor/preact.js';
import { collectFiles } from '../../uploads/collect.js';
import { enqueue } from '../../uploads/queue.js';
import { tell } from './actions.js';
import { folderOf } from './listing.js';

/** @typedef {import('./listing.js').Entry} Entry */
/** @typedef {{ folder: string, isMove: boolean }} Drop */

const TYPE = 'application/x-holdall-entries';

/** @type {{ bucket: string, entries: Entry[] } | null} */
let dragged = null;

/** @param {DragEvent} event @param {string} bucket @param {Entry[]} entries */
export function startDrag({ dataTransfer }, bucket, entries) {
  dragged = { bucket, entries };
  dataTransfer?.setData(TYPE, String(entries.length));
  if (dataTransfer) dataTransfer.effectAllowed = 'move';
}

/** The folder of this bucket that the pointer is over, with its row or link. @param {DragEvent} event @param {string} bucket */
function folderAt({ target }, bucket) {
  const element = target instanceof Element ? target.closest('.rows tr, .tiles li, a') : null;
  const address = (element?.querySelector('a.name') ?? element)?.getAttribute('href') ?? '';
  const start = `#/files/${bucket}/`;
  return address.startsWith(start) ? { folder: decodeURIComponent(address.slice(start.length)), element: element?.closest('tr, .tiles li') ?? element } : null;
}

/** What a drop would do here. @param {DragEvent} event @param {string} bucket @param {string} shown @returns {Drop | null} */
function dropAt(event, bucket, shown) {
  const types = event.dataTransfer?.types ?? [];
  const folder = folderAt(event, bucket)?.folder;
  if (!types.includes(TYPE)) return types.includes('Files') ? { folder: folder ?? shown, isMove: false } : null;
  if (folder === undefined || dragged?.bucket !== bucket) return null;
  const { entries } = dragged;
  return entries.some(({ key }) => key === folder) || entries.every(({ key }) => folderOf(key) === folder) ? null : { folder, isMove: true };
}

/** @param {Drop} drop @param {string} bucket @param {DataTransfer} data */
async function finish({ folder, isMove }, bucket, data) {
  if (!isMove) return enqueue(bucket, folder, await collectFiles(data));
  const entries = dragged?.entries ?? [];
  await (await import('./operations.js')).transfer('move', bucket, entries, { bucket, folder });
}

/** Accepts drops anywhere on the page, and returns what one would do now. @param {import('./actions.js').Place} place */
export function useDrop({ bucket, prefix, mayChange }) {
  const [drop, setDrop] = useState(/** @type {Drop | null} */ (null));
  useLayoutEffect(() => {
    /** @param {Drop | null} next @param {Element | null} [element] */
    const show = (next, element) => {
      document.querySelectorAll('[data-target]').forEach(old => old === element || old.removeAttribute('data-target'));
      element?.setAttribute('data-target', '');
      setDrop(old => (old?.folder === next?.folder ? old : next));
    };
    const allowed = (/** @type {DragEvent} */ event) => (mayChange && !document.querySelector('dialog[open]') ? dropAt(event, bucket, prefix) : null);
    const over = (/** @type {DragEvent} */ event) => {
      const next = allowed(event);
      // Otherwise the browser would leave the page and open the file.
      if (next || event.dataTransfer?.types.includes('Files')) event.preventDefault();
      if (!next && event.dataTransfer?.types.includes('Files')) event.dataTransfer.dropEffect = 'none';
      show(next, next && folderAt(event, bucket)?.element);
    };
    const leave = (/** @type {DragEvent} */ event) => event.relatedTarget || show(null);
    const end = (/** @type {DragEvent} */ event) => {
      const next = allowed(event);
      show(null);
      if (!next || !event.dataTransfer) return;
      event.preventDefault();
      finish(next, bucket, event.dataTransfer).catch(tell);
    };
    const events = /** @type {[string, any][]} */ ([['dragenter', over], ['dragover', over], ['dragleave', leave], ['dragend', leave], ['drop', end]]);
    events.forEach(([name, listener]) => addEventListener(name, listener));
    return () => events.forEach(([name, listener]) => removeEventListener(name, listener));
  }, [bucket, prefix, mayChange]);
  return drop;
}
