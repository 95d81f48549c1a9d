/** What the server tells everybody. */
import { call, setRegion } from './client.js';

/**
 * @typedef {object} Settings
 * @property {string} region
 * @property {string} name of the site
 * @property {boolean} logo whether the site has its own
 * @property {boolean} mail whether the server can send mail
 * @property {{ url: string | null, port: number } | null} webdav the listener for WebDAV, if there is one
 * @property {boolean} approval whether people who register wait for an administrator
 * @property {boolean} registration whether people can create a user without an invitation
 * @property {number | null} home_quota bytes of a new home, or null for no limit
 * @property {boolean} passwords whether anybody has a password, here or in a directory
 * @property {{ issuer: string, client_id: string, role: string, label: string, has_secret: boolean } | null} provider the provider whose people get a role
 * @property {{ client_id: string, label: string }[]} providers the providers whose people need no role
 */

/** @type {Settings} */
export let settings;

export const logo = () => (settings.logo ? '-/logo' : '-/icon.svg');

export async function loadSettings() {
  settings = await call('GET', 'settings', undefined, { credentials: null });
  setRegion(settings.region);
  document.title = settings.name;
  document.querySelector('link[rel=icon]')?.setAttribute('href', logo());
}
