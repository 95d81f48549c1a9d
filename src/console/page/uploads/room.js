/**
 * Free space for uploads, so that nobody waits for a file that the server will refuse. In doubt a file fits: the server has the last word.
 */
import { loadPlaces, places } from '../places.js';

/** Free bytes of the buckets that have a quota. @type {Promise<Map<string, number>>} */
let free = Promise.resolve(new Map());

/** @type {WeakMap<object, () => void>} */
const releases = new WeakMap();

/** Asks the server how much is free now. Visitors of a link have no places, and do not learn it. */
export function measureRoom() {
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
