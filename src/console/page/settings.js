/** What the server tells everybody. */
import { call, setRegion } from './client.js';

/**
 * @typedef {object} Settings
 * @property {string} region
 * @property {boolean} registration whether people can create a user without an invitation
 * @property {boolean} passwords whether anybody has a password
 * @property {{ issuer: string, client_id: string, role: string, label: string } | null} provider
 */

/** @type {Settings} */
export let settings;

export async function loadSettings() {
  settings = await call('GET', 'settings', undefined, { credentials: null });
  setRegion(settings.region);
}
