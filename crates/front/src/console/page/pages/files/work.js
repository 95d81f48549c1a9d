/** Long changes within a dialog: progress, and what could not be done. */
import { html, useEffect, useRef, useState } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { explain } from '../../ui.js';

/** Failures that are listed. Others are only counted. */
const LISTED = 50;

/** @typedef {import('./changes.js').Progress} Progress */
/** @typedef {{ key: string, error: any }} Failure */

/**
 * Runs a change for the form of a dialog. `start` ends when everything is done, and throws if something is left. The change stops when the
 * dialog is closed. `view` shows the progress.
 * @returns {{ start: (run: (progress: Progress) => Promise<void>) => Promise<void>, view: any }}
 */
export function useWork() {
  const [state, setState] = useState({ isRunning: false, done: 0, failures: /** @type {Failure[]} */ ([]) });
  const abort = useRef(/** @type {AbortController | null} */ (null));
  useEffect(() => () => abort.current?.abort(), []);

  /** @param {(progress: Progress) => Promise<void>} run */
  const start = async run => {
    abort.current = new AbortController();
    let done = 0;
    /** @type {Failure[]} */
    const failures = [];
    let timer = 0;
    const show = () => {
      timer = 0;
      setState({ isRunning: true, done, failures: failures.slice() });
    };
    const schedule = () => {
      timer ||= setTimeout(show, 100);
    };
    /** @type {Progress} */
    const progress = {
      signal: abort.current.signal,
      add: number => {
        done += number;
        schedule();
      },
      fail: (key, error) => {
        failures.push({ key, error });
        schedule();
      },
    };
    schedule();
    try {
      await run(progress);
    } finally {
      clearTimeout(timer);
      setState({ isRunning: false, done, failures });
    }
    if (failures.length > 0) throw new Error(t('files.notDone', { number: failures.length }));
  };

  const { isRunning, done, failures } = state;
  const view = html`${isRunning && html`<p role="status">${t('files.done', { number: done })}</p><progress aria-label=${t('files.progress')} />`}
    ${failures.length > 0 && html`<ul class="failures" tabindex="0" aria-label=${t('files.failures')}>
      ${failures.slice(0, LISTED).map(({ key, error }) => html`<li><b>${key}</b> ${explain(error)}</li>`)}
      ${failures.length > LISTED && html`<li>${t('files.andMore', { number: failures.length - LISTED })}</li>`}
    </ul>`}`;
  return { start, view };
}
