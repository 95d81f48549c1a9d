/**
 * What people can do with files and folders. Every entry of the list is in the menu of a row, and above the list for several rows. Dialogs
 * are loaded when they are first opened.
 */
import { html } from '../../vendor/preact.js';
import { places, topOf } from '../../places.js';
import { t } from '../../text.js';
import { explain, notify, openDialog } from '../../ui.js';
import { downloadArchive } from '../sharing/links.js';
import { download } from './download.js';
import { isText } from './kinds.js';

/** @typedef {import('./listing.js').Entry} Entry */

/**
 * The folder that the page shows.
 * @typedef {object} Place
 * @property {string} bucket
 * @property {string} prefix the folder, with a slash at its end, or an empty text
 * @property {boolean} [isVersioned] the bucket keeps older versions of files
 * @property {boolean} [showsDeleted] deleted files are in the list, too
 * @property {boolean} [mayChange]
 * @property {boolean} [hasTrash] the person can undo a deletion
 * @property {number} [total] number of its entries, if the list shows the folder itself
 * @property {() => void} reload loads the list again
 */

/**
 * @typedef {object} Action
 * @property {string} id
 * @property {string} title name of its text
 * @property {import('../../icons.js').IconName} icon
 * @property {boolean} [isDangerous]
 * @property {(entries: Entry[], place: Place) => boolean} isFor whether it can be done with these entries
 * @property {(entries: Entry[], place: Place) => any} run
 */

/** Browsers refuse more downloads at the same time. */
const DOWNLOADS_MAX = 10;

/** @param {Entry[]} entries */
const isThere = entries => entries.every(entry => !entry.isDeleted);

/** @param {Entry[]} entries */
const isOneFile = entries => entries.length === 1 && !entries[0].isFolder;

/** What somebody has shared can be changed inside, but stays where it is. @type {Action['isFor']} */
const mayChange = (entries, place) => isThere(entries) && Boolean(place.mayChange) && entries.every(({ key }) => key !== topOf(place.bucket, key).key);

/** A file that is shared by itself has no folder to upload into. @type {Action['isFor']} */
const mayReplace = (entries, { bucket }) =>
  isOneFile(entries) && places().shared.some(share => share.bucket === bucket && share.key === entries[0].key && share.access === 'change');

/** A part of the page that cannot be loaded looks like any other lost connection. @param {any} error */
export const tell = error => notify(explain(error instanceof TypeError ? { code: 'Network' } : error));

/** The code of the dialog that was asked for last. @type {Promise<any> | undefined} */
let wanted;

/**
 * Opens a dialog whose code is loaded first. Of several clicks in that time, such as a double click, the last one counts.
 * @param {Promise<any>} module @param {string} name @param {object} properties
 */
export function openLoaded(module, name, properties) {
  wanted = module;
  return module.then(loaded => wanted === module && openDialog(close => html`<${loaded[name]} ...${properties} close=${close} />`), tell);
}

/** Opens a dialog that gets entries and place. @param {() => Promise<any>} load @param {string} name @param {object} [more] @returns {Action['run']} */
const dialog = (load, name, more) => (entries, place) => openLoaded(load(), name, { entries, place, ...more });

const dialogs = () => import('./dialogs.js');
const destination = () => import('./destination.js');
const versions = () => import('./versions.js');

/** What can be undone needs no question. @type {Action['run']} */
const remove = (entries, place) =>
  place.hasTrash ? import('./operations.js').then(({ remove }) => remove(place, entries)).catch(tell) : dialog(dialogs, 'Deletion')(entries, place);

/** @type {Action[]} */
export const ACTIONS = [
  {
    id: 'download',
    title: 'files.download',
    icon: 'download',
    isFor: entries => isThere(entries) && entries.length <= DOWNLOADS_MAX && entries.every(entry => !entry.isFolder),
    run: (entries, { bucket }) => entries.forEach((entry, index) => setTimeout(download, 300 * index, bucket, entry)),
  },
  {
    id: 'archive',
    title: 'sharing.archive',
    icon: 'archive',
    isFor: entries => isThere(entries) && (entries.length > 1 || entries[0].isFolder),
    run: (entries, { bucket, prefix, total }) => downloadArchive(bucket, entries, prefix, entries.length === total),
  },
  {
    id: 'share',
    title: 'sharing.share',
    icon: 'link',
    isFor: (entries, { bucket }) => isThere(entries) && entries.length === 1 && topOf(bucket, entries[0].key).kind !== 'shared',
    run: ([{ key }], { bucket }) => openLoaded(import('../sharing/dialog.js'), 'ShareDialog', { bucket, path: key }),
  },
  {
    id: 'edit',
    title: 'files.edit',
    icon: 'text',
    isFor: (entries, place) => isOneFile(entries) && isText(entries[0].name) && (mayChange(entries, place) || mayReplace(entries, place)),
    run: dialog(() => import('./editor.js'), 'Editor'),
  },
  { id: 'replace', title: 'files.newVersion', icon: 'upload', isFor: mayReplace, run: dialog(dialogs, 'Replacement') },
  { id: 'rename', title: 'files.rename', icon: 'edit', isFor: (entries, place) => entries.length === 1 && mayChange(entries, place), run: dialog(dialogs, 'Renaming') },
  { id: 'move', title: 'files.move', icon: 'move', isFor: mayChange, run: dialog(destination, 'Destination', { kind: 'move' }) },
  { id: 'copy', title: 'files.copy', icon: 'copy', isFor: isThere, run: dialog(destination, 'Destination', { kind: 'copy' }) },
  { id: 'details', title: 'files.details', icon: 'info', isFor: entries => isThere(entries) && entries.length === 1, run: dialog(() => import('./details.js'), 'Details') },
  {
    id: 'versions',
    title: 'files.versions',
    icon: 'history',
    isFor: (entries, place) => Boolean(place.isVersioned || place.hasTrash) && isOneFile(entries),
    run: (entries, place) => dialog(versions, place.isVersioned ? 'Versions' : 'EarlierVersions')(entries, place),
  },
  {
    id: 'restore',
    title: 'files.restore',
    icon: 'restore',
    isFor: (entries, place) => Boolean(place.showsDeleted) && entries.every(entry => entry.isDeleted || entry.isFolder),
    run: dialog(() => import('./restoration.js'), 'Restoration'),
  },
  { id: 'delete', title: 'files.delete', icon: 'trash', isDangerous: true, isFor: mayChange, run: remove },
  {
    id: 'delete-versions',
    title: 'files.deleteForGood',
    icon: 'trash',
    isDangerous: true,
    isFor: (_, place) => Boolean(place.showsDeleted),
    run: dialog(dialogs, 'Deletion', { isForGood: true }),
  },
];

/** The actions for some entries, as items of a menu. @param {Entry[]} entries @param {Place} place @returns {import('../../ui.js').MenuItem[]} */
export const itemsFor = (entries, place) =>
  ACTIONS.filter(action => action.isFor(entries, place)).map(action => ({ ...action, title: t(action.title), run: () => action.run(entries, place) }));
