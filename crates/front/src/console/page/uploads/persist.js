/** Repeats requests that can succeed later: after a lost connection, a busy server, or the end of the session. */
import { RequestError } from '../client.js';
import { onSession, session } from '../session.js';

/** Attempts while the server answers with errors of its own. */
const ATTEMPTS_MAX = 8;

/** Longest time between two attempts in milliseconds. */
const PAUSE_MAX = 15_000;

/** Errors of the client that are worth another attempt: the body was damaged on its way, or the clock was wrong. */
const TEMPORARY = ['BadDigest', 'RequestTimeout', 'RequestTimeTooSkewed', 'IncompleteBody'];

/** @typedef {'running' | 'offline' | 'signedOut'} Status */

/** Waits, but not longer than until the connection is back. @param {number} milliseconds */
const pause = milliseconds =>
  new Promise(resolve => {
    const end = () => {
      clearTimeout(timer);
      removeEventListener('online', end);
      resolve(undefined);
    };
    const timer = setTimeout(end, milliseconds);
    addEventListener('online', end);
  });

/** Waits until a person signs in or out. */
const sessionChange = () =>
  new Promise(resolve => {
    const end = onSession(() => {
      end();
      resolve(undefined);
    });
  });

/**
 * Runs a request until it succeeds, or until another attempt is useless.
 * @template T
 * @param {() => Promise<T>} run
 * @param {object} options
 * @param {string} options.owner ARN of the person whose request this is; nobody else's session is used
 * @param {AbortSignal} options.signal
 * @param {Blob} [options.file] what is sent. A file that can no longer be read looks like a lost connection
 * @param {(status: Status) => void} options.onStatus
 * @returns {Promise<T>}
 */
export async function persist(run, { owner, signal, file, onStatus }) {
  for (let attempt = 1; ; attempt++) {
    if (session()?.arn !== owner) {
      onStatus('signedOut');
      while (session()?.arn !== owner) await sessionChange();
      signal.throwIfAborted();
      onStatus('running');
    }
    try {
      const result = await run();
      onStatus('running');
      return result;
    } catch (caught) {
      const error = /** @type {import('../client.js').RequestError} */ (caught);
      signal.throwIfAborted();
      if (error.code === 'SessionEnded') continue;
      const isOffline = error.code === 'Network';
      if (!isOffline && (attempt >= ATTEMPTS_MAX || !(error.status >= 500 || error.status === 429 || TEMPORARY.includes(error.code)))) throw error;
      if (isOffline) {
        onStatus('offline');
        await file?.slice(0, 1).arrayBuffer().catch(error => {
          throw new RequestError('Unreadable', error.message, 0);
        });
      }
      await pause(Math.min(500 * 2 ** attempt, PAUSE_MAX));
      signal.throwIfAborted();
    }
  }
}
