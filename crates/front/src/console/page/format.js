/** Numbers, sizes and dates in the reader's language. */
import { locale } from './text.js';

const UNITS = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte', 'petabyte'];

/** @param {number} value */
export const count = value => new Intl.NumberFormat(locale).format(value);

/** @param {number} bytes */
export function size(bytes) {
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), UNITS.length - 1);
  const options = { style: 'unit', unit: UNITS[power], unitDisplay: power ? 'short' : 'long', maximumFractionDigits: power ? 1 : 0 };
  return new Intl.NumberFormat(locale, /** @type {any} */ (options)).format(bytes / 1000 ** power);
}

/** Whether a quota was set in powers of 1,024, as the default of 10 GiB is. @param {number} quota */
export const isBinary = quota => quota % 2 ** 20 === 0 && quota % 1e8 !== 0;

/** @param {number} bytes */
function binarySize(bytes) {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), UNITS.length - 1);
  return power ? `${count(Math.round((10 * bytes) / 1024 ** power) / 10)} ${'KMGTP'[power - 1]}iB` : size(bytes);
}

/** Used space and its quota, both in the kind of unit that the quota was set in. @param {number} bytes @param {number} quota */
export function usage(bytes, quota) {
  const format = isBinary(quota) ? binarySize : size;
  return { used: format(bytes), quota: format(quota) };
}

/** Comparing names as people do takes time, so long lists have the order of the server. */
export const COMPARED_MAX = 20_000;

/** Returns a comparison of names as the reader's dictionary has them, with 2 before 10. @returns {(a: { name: string }, b: { name: string }) => number} */
export function byName() {
  const { compare } = new Intl.Collator(locale, { numeric: true });
  return (a, b) => compare(a.name, b.name);
}

/** Anybody can choose any display name, so the user name is beside it. @param {string} name @param {string | null} [displayName] */
export const personName = (name, displayName) => (displayName && displayName !== name ? `\u2068${displayName}\u2069 (${name})` : name);

/** @param {string | Date} date */
export const dateTime = date =>
  new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' }).format(new Date(date));

/** The time for today, the day for this year, and else the day with its year. @param {string | Date} date */
export function shortDate(date) {
  const [then, now] = [new Date(date), new Date()];
  if (then.toDateString() === now.toDateString()) return then.toLocaleTimeString(locale, { timeStyle: 'short' });
  return then.toLocaleDateString(locale, { day: 'numeric', month: 'short', year: then.getFullYear() === now.getFullYear() ? undefined : 'numeric' });
}

/** @param {number} seconds */
export function duration(seconds) {
  const [unit, length] = seconds >= 86400 ? ['day', 86400] : seconds >= 3600 ? ['hour', 3600] : seconds >= 60 ? ['minute', 60] : ['second', 1];
  const options = { style: 'unit', unit, unitDisplay: 'long' };
  return new Intl.NumberFormat(locale, /** @type {any} */ (options)).format(Math.round(seconds / Number(length)));
}
