/** The entries of a list, loaded page by page. */
import { useEffect, useMemo, useRef, useState } from '../../vendor/preact.js';
import { byName, COMPARED_MAX } from '../../format.js';
import { useFileChanges } from '../../places.js';

/** @typedef {import('./listing.js').Entry} Entry */

/**
 * What the server says about all entries.
 * @typedef {object} Facts
 * @property {number} [total]
 * @property {number} [bytes]
 * @property {boolean} [isPartial] there are more than the server has looked at
 * @property {boolean} [mayChange]
 * @property {boolean} [hasTrash]
 */

/** @typedef {{ entries: Entry[], next?: any, facts?: Facts }} Batch */
/** @typedef {(next: any, signal: AbortSignal) => Promise<Batch>} Source */

/** Entries that have been loaded so far. */
class Listing {
  /** @type {Entry[]} */
  entries = [];
  /** @type {Facts} */
  facts = {};
  /** @type {any} */
  next = undefined;
  isLoaded = false;
  isComplete = false;
  /** @type {any} */
  error = undefined;
  #abort = new AbortController();
  /** @type {Promise<void> | undefined} */
  #loading = undefined;

  /** @param {Source} source @param {() => void} onChange */
  constructor(source, onChange) {
    this.load = (/** @type {any} */ next) => source(next, this.#abort.signal);
    this.onChange = onChange;
  }

  stop = () => this.#abort.abort();

  /** Loads the next page, unless one is on its way. */
  more = () => {
    if (!this.isComplete && !this.error) this.#run(async () => this.#add(this.entries, await this.load(this.next)));
  };

  /** Loads again what is there, and shows it at once. */
  reload = async () => {
    await this.#loading;
    this.#run(async () => {
      const wanted = Math.max(this.entries.length, 1);
      let [page, entries] = [await this.load(undefined), /** @type {Entry[]} */ ([])];
      while (page.next && entries.length + page.entries.length < wanted) {
        entries = entries.concat(page.entries);
        page = await this.load(page.next);
      }
      this.#add(entries, page);
    });
  };

  /** @param {Entry[]} before @param {Batch} page */
  #add(before, { entries, next, facts = {} }) {
    // A folder can span pages.
    const id = (/** @type {Entry} */ { bucket, key }) => `${bucket}/${key}`;
    const last = new Set(before.slice(-1000).map(id));
    this.entries = before.concat(last.size ? entries.filter(entry => !last.has(id(entry))) : entries);
    this.facts = facts;
    this.next = next;
    this.isComplete = !next;
  }

  /** @param {() => Promise<void>} load */
  #run(load) {
    this.#loading ??= load()
      .then(
        () => (this.error = undefined),
        error => (this.error = error),
      )
      .finally(() => {
        this.#loading = undefined;
        this.isLoaded = true;
        if (!this.#abort.signal.aborted) this.onChange();
      });
  }
}

/**
 * Loads entries, again when `inputs` or files change. Within one `scope`, such as a folder, the old list stays until the new one is there.
 * @param {Source} source @param {string} scope @param {any[]} inputs
 */
export function useListing(source, scope, inputs) {
  const [, setRound] = useState(0);
  const listing = useMemo(() => new Listing(source, () => setRound(round => round + 1)), [scope, ...inputs]);
  useEffect(() => {
    listing.more();
    return listing.stop;
  }, [listing]);
  useFileChanges(listing.reload);
  const shown = useRef({ scope, listing });
  if (listing.isLoaded || shown.current.scope !== scope) shown.current = { scope, listing };
  const { entries, facts, isLoaded, isComplete, error } = shown.current.listing;
  return { entries, facts, isLoaded, isComplete, error, isCurrent: listing.isLoaded, more: listing.more, reload: listing.reload };
}

/** @typedef {{ by: 'name' | 'size' | 'modified', isDescending: boolean }} Sort */

/** Sorts a list that the server has not sorted, folders first. @param {Entry[]} entries @param {Sort} sort @param {boolean} isComplete */
export function sorted(entries, { by, isDescending }, isComplete) {
  /** @type {Record<string, (a: Entry, b: Entry) => number>} */
  const orders = {
    name: isComplete && entries.length <= COMPARED_MAX ? byName() : () => 0,
    size: (a, b) => a.size - b.size,
    modified: (a, b) => (a.modified < b.modified ? -1 : Number(a.modified > b.modified)),
  };
  const order = (/** @type {Entry[]} */ list) => {
    const result = list.sort(orders[by]);
    return isDescending ? result.reverse() : result;
  };
  return [...order(entries.filter(entry => entry.isFolder)), ...order(entries.filter(entry => !entry.isFolder))];
}
