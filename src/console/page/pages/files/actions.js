/**
 * What people can do with files and folders. Every entry of the list is in the menu of a row, and above the list for several rows.
 */
import { html } from '../../vendor/preact.js';
import { openDialog } from '../../ui.js';
import { ShareDialog } from '../sharing/dialog.js';
import { downloadArchive } from '../sharing/links.js';
import { Deletion, Destination, Renaming } from './dialogs.js';
import { download } from './download.js';
import { Restoration } from './restoration.js';
import { Details, Versions } from './versions.js';

/** @typedef {import('./listing.js').Entry} Entry */

/**
 * The folder that the page shows.
 * @typedef {object} Place
 * @property {string} bucket
 * @property {string} prefix the folder, with a slash at its end, or an empty text
 * @property {boolean} isVersioned the bucket keeps older versions of files
 * @property {boolean} showsDeleted deleted files are in the list, too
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

/** Opens a dialog that gets entries and place. @param {any} Component @param {object} [more] @returns {Action['run']} */
const dialog = (Component, more) => (entries, place) => openDialog(close => html`<${Component} ...${{ entries, place, close, ...more }} />`);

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
    icon: 'download',
    isFor: entries => isThere(entries) && (entries.length > 1 || entries[0].isFolder),
    run: (entries, { bucket, prefix }) => downloadArchive(bucket, entries, prefix),
  },
  {
    id: 'share',
    title: 'sharing.share',
    icon: 'link',
    isFor: entries => isThere(entries) && entries.length === 1,
    run: ([{ key }], { bucket }) => openDialog(close => html`<${ShareDialog} bucket=${bucket} path=${key} close=${close} />`),
  },
  { id: 'rename', title: 'files.rename', icon: 'edit', isFor: entries => isThere(entries) && entries.length === 1, run: dialog(Renaming) },
  { id: 'move', title: 'files.move', icon: 'move', isFor: isThere, run: dialog(Destination) },
  { id: 'copy', title: 'files.copy', icon: 'copy', isFor: isThere, run: dialog(Destination, { isCopy: true }) },
  {
    id: 'details',
    title: 'files.details',
    icon: 'info',
    isFor: entries => isThere(entries) && entries.length === 1 && !entries[0].isFolder,
    run: dialog(Details),
  },
  {
    id: 'versions',
    title: 'files.versions',
    icon: 'history',
    isFor: (entries, place) => place.isVersioned && entries.length === 1 && !entries[0].isFolder,
    run: dialog(Versions),
  },
  {
    id: 'restore',
    title: 'files.restore',
    icon: 'restore',
    isFor: (entries, place) => place.showsDeleted && entries.every(entry => entry.isDeleted || entry.isFolder),
    run: dialog(Restoration),
  },
  { id: 'delete', title: 'files.delete', icon: 'trash', isDangerous: true, isFor: isThere, run: dialog(Deletion) },
  {
    id: 'delete-versions',
    title: 'files.deleteForGood',
    icon: 'trash',
    isDangerous: true,
    isFor: (_, place) => place.showsDeleted,
    run: dialog(Deletion, { isForGood: true }),
  },
];
