/**
 * Uploads in parts that have begun, in the storage of the browser. After a reload, the person chooses the file again, and only what is
 * missing is sent. Nothing here is secret: an upload id is useless without credentials.
 */

/**
 * @typedef {object} UploadRecord
 * @property {string} id upload id of S3
 * @property {string} owner ARN of the person who uploads
 * @property {string} bucket
 * @property {string} key
 * @property {string} name of the file
 * @property {number} size
 * @property {number} modified time of the file, which tells it from a newer one
 * @property {number} partSize
 * @property {string} tab the tab that uploads
 * @property {number} touched time of the last progress
 */

const KEY = 'holdall-uploads';

/** Without progress for so long, another tab has probably been closed. In milliseconds. */
const SILENCE = 120_000;

/** A reload keeps this name, and another tab has its own. */
const tab = (() => {
  const name = sessionStorage.getItem('holdall-tab') ?? String(Math.random());
  sessionStorage.setItem('holdall-tab', name);
  return name;
})();

/** @returns {UploadRecord[]} */
const all = () => JSON.parse(localStorage.getItem(KEY) ?? '[]');

/** @param {UploadRecord[]} records */
const store = records => localStorage.setItem(KEY, JSON.stringify(records));

/** @param {Omit<UploadRecord, 'tab' | 'touched'>} record */
export const remember = record => store([...all().filter(({ id }) => id !== record.id), { ...record, tab, touched: Date.now() }]);

/** @param {string} id */
export const forget = id => store(all().filter(record => record.id !== id));

/** Tells other tabs that uploads are still running. @param {string[]} ids */
export const touch = ids => store(all().map(record => (ids.includes(record.id) ? { ...record, tab, touched: Date.now() } : record)));

/** Uploads of a person that no tab continues. @param {string} owner @param {string[]} running those of this tab */
export const interrupted = (owner, running) =>
  all().filter(record => record.owner === owner && !running.includes(record.id) && (record.tab === tab || Date.now() - record.touched > SILENCE));

/** Whether a file is that of a record. @param {UploadRecord} record @param {File} file */
export const isFileOf = (record, file) => record.name === file.name && record.size === file.size && record.modified === file.lastModified;
