/**
 * Free space for uploads, so that nobody waits for a file that the server will refuse. In doubt a file fits: the server has the last word.
 */
import { loadPlaces, places } from '../places.js';

/** Free bytes of the buckets that have a quota. @type {Promise<Map<string, number>>} */
let free = Promise.resolve(new Map());

/** @type {WeakMap<object, () => void>} */
const releases = new WeakMap();

/** Asks the link of a visitor, who has no places. @type {(() => void) | null} */
let askLink = null;

/**
 * Takes the room from a link. Each question counts as a use of the link, so it is only asked again when a visitor tries again.
 * @param {string} bucket @param {number | null | undefined} room @param {() => Promise<number | null>} ask @returns {() => void} ends this
 */
export function roomOfLink(bucket, room, ask) {
  const set = (/** @type {Promise<typeof room>} */ answer) => void (free = answer.then(room => new Map([[bucket, room ?? Infinity]]), () => new Map()));
  set(Promise.resolve(room));
  askLink = () => set(ask());
  return () => (askLink = null);
}

/** Asks the server how much is free now. @param {boolean} isRetry */
export function measureRoom(isRetry) {
  if (askLink) return isRetry ? askLink() : undefined;
  const spacesOf = (/** @type {import('../places.js').Places} */ { home, teams }) => (home ? [home, ...teams] : teams);
  const current = spacesOf(places()).length > 0 ? loadPlaces() : Promise.resolve(places());
  free = current.then(places => new Map(spacesOf(places).map(({ bucket, bytes, quota }) => [bucket, (quota ?? Infinity) - bytes])));
}

/** Takes room for a file, if there is enough. @param {{ bucket: string }} task @param {number} bytes */
export async function reserveRoom(task, bytes) {
  const room = await free;
  const add = (/** @type {number} */ bytes) => void room.set(task.bucket, (room.get(task.bucket) ?? Infinity) + bytes);
  if (bytes > Math.max(room.get(task.bucket) ?? Infinity, 0)) return false;
  add(-bytes);
  releases.set(task, () => add(bytes));
  return true;
}

/** Gives back the room of a file that was not stored. @param {object} task */
export function releaseRoom(task) {
  releases.get(task)?.();
  releases.delete(task);
}
