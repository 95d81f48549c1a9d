/** Files: the buckets, or a folder of one of them. The address is that of the folder, so the browser's history and bookmarks work. */
import { html, useLayoutEffect } from '../vendor/preact.js';
import { places, startAddress } from '../places.js';
import Buckets from './files/buckets.js';
import Folder from './files/folder.js';

/** @param {{ path: string[] }} properties */
export default function Files({ path: [bucket, ...prefix] }) {
  const isLost = !bucket && !places().lists_buckets;
  useLayoutEffect(() => void (isLost && location.replace(startAddress())), [isLost]);
  if (isLost) return null;
  return bucket ? html`<${Folder} key=${bucket} bucket=${bucket} prefix=${prefix.join('/')} />` : html`<${Buckets} />`;
}
