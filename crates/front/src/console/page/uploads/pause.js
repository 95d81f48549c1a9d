/** A pause interrupts the requests of all uploads. They are sent again when it ends. */

/** It is aborted during a pause. */
let running = new AbortController();
let ended = Promise.resolve();
let end = () => {};

export const isPaused = () => running.signal.aborted;

/** @param {boolean} pauses */
export function setPaused(pauses) {
  if (pauses === isPaused()) return;
  if (pauses) {
    ended = new Promise(resolve => (end = resolve));
    running.abort();
  } else {
    running = new AbortController();
    end();
  }
}

/**
 * Makes a request wait during pauses.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} send
 * @param {AbortSignal} signal stops it for good
 * @returns {() => Promise<T>}
 */
export const pausable = (send, signal) => async () => {
  for (;;) {
    if (isPaused() && !signal.aborted) await Promise.race([ended, new Promise(resolve => signal.addEventListener('abort', resolve))]);
    const { signal: pause } = running;
    try {
      return await send(AbortSignal.any([signal, pause]));
    } catch (error) {
      if (signal.aborted || !pause.aborted) throw error;
    }
  }
};
