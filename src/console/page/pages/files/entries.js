/** The entries of the list: loaded page by page, and sorted. */
import { useEffect, useMemo, useState } from '../../vendor/preact.js';
import { language } from '../../text.js';
import { listPage, listVersions } from './listing.js';

/** @typedef {import('./listing.js').Entry} Entry */

/** Entries of a folder that have been loaded so far. */
class Listing {
  /** @type {Entry[]} */
  entries = [];
  /** @type {import('./listing.js').Next | undefined} */
  next = undefined;
  isComplete = false;
  /** @type {any} */
  error = undefined;
  #abort = new AbortController();
  /** @type {Promise<void> | undefined} */
  #loading = undefined;

  /** @param {typeof listPage} list @param {string} bucket @param {string} prefix @param {() => void} onChange */
  constructor(list, bucket, prefix, onChange) {
    this.load = (/** @type {import('./listing.js').Next | undefined} */ next) => list(bucket, prefix, { next, signal: this.#abort.signal });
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

  /** @param {Entry[]} before @param {{ entries: Entry[], next: import('./listing.js').Next | undefined }} page */
  #add(before, { entries, next }) {
    // A folder can span pages.
    const last = new Set(before.slice(-1000).map(entry => entry.key));
    this.entries = before.concat(last.size ? entries.filter(entry => !last.has(entry.key)) : entries);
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
        if (!this.#abort.signal.aborted) this.onChange();
      });
  }
}

/**
 * Loads the entries whose key begins with `prefix`.
 * @param {string} bucket @param {string} prefix @param {boolean} showsDeleted
 */
export function useListing(bucket, prefix, showsDeleted) {
  const [, setRound] = useState(0);
  const listing = useMemo(() => {
    /** @type {typeof listPage} */
    const latest = (bucket, prefix, options) => listVersions(bucket, prefix, { ...options, isLatest: true });
    return new Listing(showsDeleted ? latest : listPage, bucket, prefix, () => setRound(round => round + 1));
  }, [bucket, prefix, showsDeleted]);
  useEffect(() => {
    listing.more();
    return listing.stop;
  }, [listing]);
  return listing;
}

/** @typedef {{ by: 'name' | 'size' | 'modified', isDescending: boolean }} Sort */

/** Comparing names as people do takes time, so long lists have the order of the server. */
const COMPARED_MAX = 20_000;

/** Sorts what is loaded, folders first. @param {Entry[]} entries @param {Sort} sort @param {boolean} isComplete */
export function sorted(entries, { by, isDescending }, isComplete) {
  const { compare } = new Intl.Collator(language, { numeric: true });
  /** @type {Record<string, (a: Entry, b: Entry) => number>} */
  const orders = {
    name: isComplete && entries.length <= COMPARED_MAX ? (a, b) => compare(a.name, b.name) : () => 0,
    size: (a, b) => a.size - b.size,
    modified: (a, b) => (a.modified < b.modified ? -1 : Number(a.modified > b.modified)),
  };
  const order = (/** @type {Entry[]} */ list) => {
    const result = list.sort(orders[by]);
    return isDescending ? result.reverse() : result;
  };
  return [...order(entries.filter(entry => entry.isFolder)), ...order(entries.filter(entry => !entry.isFolder))];
}
