/** Downloads through the browser, which shows their progress and can continue them. */
import { link } from '../../client.js';
import { encode } from '../../sigv4.js';

/** Downloads a file, or one of its versions. @param {string} bucket @param {import('./listing.js').Entry} entry */
export function download(bucket, { key, name, version }) {
  const query = {
    'response-content-disposition': `attachment; filename*=UTF-8''${encode(name)}`,
    ...(version && { versionId: version }),
  };
  const anchor = document.createElement('a');
  anchor.href = link(bucket, key, { query });
  anchor.download = name;
  anchor.click();
}
