/** Numbers, sizes and dates in the reader's language. */
import { language } from './text.js';

const UNITS = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte', 'petabyte'];

/** @param {number} value */
export const count = value => new Intl.NumberFormat(language).format(value);

/** @param {number} bytes */
export function size(bytes) {
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), UNITS.length - 1);
  const options = { style: 'unit', unit: UNITS[power], unitDisplay: power ? 'short' : 'long', maximumFractionDigits: power ? 1 : 0 };
  return new Intl.NumberFormat(language, /** @type {any} */ (options)).format(bytes / 1000 ** power);
}

/** Anybody can choose any display name, so the user name is beside it. @param {string} name @param {string | null} [displayName] */
export const personName = (name, displayName) => (displayName && displayName !== name ? `\u2068${displayName}\u2069 (${name})` : name);

/** @param {string | Date} date */
export const dateTime = date =>
  new Intl.DateTimeFormat(language, { dateStyle: 'medium', timeStyle: 'short' }).format(new Date(date));

/** @param {number} seconds */
export function duration(seconds) {
  const [unit, length] = seconds >= 86400 ? ['day', 86400] : seconds >= 3600 ? ['hour', 3600] : seconds >= 60 ? ['minute', 60] : ['second', 1];
  const options = { style: 'unit', unit, unitDisplay: 'long' };
  return new Intl.NumberFormat(language, /** @type {any} */ (options)).format(Math.round(seconds / Number(length)));
}
