/** List or grid. The browser remembers one choice for folders that are mostly pictures, and one for all others. */
import { html, useMemo, useState } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { Icon } from '../../ui.js';
import { hasThumbnail } from './thumbnail.js';

/** So many entries are looked at, and so many of them at least are pictures. */
const [SAMPLE, PICTURES_MIN] = [200, 4];

/** @param {import('./listing.js').Entry[]} entries */
function isMostlyPictures(entries) {
  const sample = entries.slice(0, SAMPLE);
  const pictures = sample.filter(hasThumbnail).length;
  return pictures >= PICTURES_MIN && 2 * pictures > sample.length;
}

/** Lets the name below a tile break after its underscores, not within the numbers of a camera. @param {string} name */
export const breakable = name => name.split(/(?<=_)/).map(part => html`${part}<wbr />`);

/**
 * Returns the layout, and the button that changes it. It is chosen again only when `scope` changes, not with each upload or deletion.
 * @param {import('./listing.js').Entry[]} entries @param {any} scope
 */
export function useLayout(entries, scope) {
  const [, setRound] = useState(0);
  const isPictures = useMemo(() => isMostlyPictures(entries), [scope, entries.length > 0]);
  const key = isPictures ? 'holdall-layout-of-pictures' : 'holdall-layout';
  const isGrid = (localStorage.getItem(key) ?? (isPictures ? 'grid' : 'list')) === 'grid';
  const other = isGrid ? 'list' : 'grid';
  const change = () => {
    localStorage.setItem(key, other);
    setRound(round => round + 1);
  };
  const title = t(`files.as_${other}`);
  return { isGrid, button: entries.length > 0 && html`<button class="plain layout" aria-label=${title} title=${title} onClick=${change}><${Icon} name=${other} /></button>` };
}
