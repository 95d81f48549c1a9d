/** The places that a person has: the own files, what others share, and team folders. People know them by these names, not by buckets. */
import { useCallback, useLayoutEffect, useState } from './vendor/preact.js';
import { call } from './client.js';
import { addressOf, nameOf } from './pages/files/listing.js';
import { session } from './session.js';
import { t } from './text.js';

/** @typedef {'read' | 'change'} Access */
/** @typedef {{ bucket: string, bytes: number, quota: number | null, unavailable?: boolean }} Space */
/** @typedef {{ id: string, bucket: string, key: string, access: Access, owner: string, of_team?: boolean, owner_name: string | null, group: string | null }} Share */
/** @typedef {Space & { name: string, access?: Access, handed_over?: boolean }} Team */

/**
 * @typedef {object} Places
 * @property {Space | null} home
 * @property {Share[]} shared
 * @property {Team[]} teams
 * @property {string[]} buckets others that the policies of the person name
 * @property {string[]} groups
 * @property {boolean} lists_buckets
 * @property {boolean} manages_teams
 */

/** @type {Places} */
const NONE = { home: null, shared: [], teams: [], buckets: [], groups: [], lists_buckets: false, manages_teams: false };

/** What the server has last said, and about whom. */
let known = { person: '', places: NONE, error: /** @type {any} */ (undefined) };
let lastRequest = 0;

/** @type {Set<() => void>} */
const placeListeners = new Set();
/** @type {Set<() => void>} */
const fileListeners = new Set();

/** Root users, and everybody whose session says so. This only hides entries: the server decides what is allowed. */
export const isAdministrator = () => Boolean(session()?.arn.endsWith(':root') || session()?.isAdministrator);

/** People with a home who administer nothing. Names of permissions mean nothing to them. */
export const isOrdinary = () => Boolean(session()?.home) && !isAdministrator();

const isKnown = () => known.person === session()?.arn;

export const places = () => (isKnown() ? known.places : NONE);

/** Asks the server again. After a failure, what is known stays. */
export async function loadPlaces() {
  const [person, request] = [session()?.arn, ++lastRequest];
  if (!person) return NONE;
  const next = await call('GET', 'files/places').then(
    places => ({ person, places, error: undefined }),
    error => ({ person, places: places(), error: places() === NONE ? error : undefined }),
  );
  if (request === lastRequest || !isKnown()) known = next;
  placeListeners.forEach(listener => listener());
  return /** @type {Places} */ (next.places);
}

/** @param {Set<() => void>} listeners @param {() => void} listener @param {any[]} inputs */
const useListener = (listeners, listener, inputs) =>
  useLayoutEffect(() => {
    const own = () => listener();
    listeners.add(own);
    return () => void listeners.delete(own);
  }, inputs);

/** Renders again when the places change. */
export function usePlaces() {
  const [, setRound] = useState(0);
  useListener(placeListeners, () => setRound(round => round + 1), []);
  return { ...places(), isLoaded: isKnown(), error: isKnown() ? known.error : undefined };
}

/** Names of all team folders by their buckets, and the manager who has asked for them. */
let managed = { person: '', names: /** @type {Map<string, string>} */ (new Map()) };

/** @param {string} bucket */
const teamName = bucket => places().teams.find(team => team.bucket === bucket)?.name ?? (managed.person === session()?.arn ? managed.names.get(bucket) : undefined);

/**
 * Returns a function that labels a bucket, such as `Design (team-f952dafb3139)`: commands and policies need the name of the bucket.
 * @param {string} [only] the one bucket that the page shows
 * @returns {(bucket: string) => string}
 */
export function useTeamNames(only) {
  const { manages_teams, teams } = usePlaces();
  const [, setRound] = useState(0);
  useLayoutEffect(() => {
    if (!manages_teams || (only && !only.startsWith('team-'))) return;
    const { person } = known;
    call('GET', 'files/teams').then((/** @type {{ teams: Team[] }} */ { teams }) => {
      managed = { person, names: new Map(teams.map(({ bucket, name }) => [bucket, name])) };
      setRound(round => round + 1);
    }, () => {}); // The name of the bucket stays.
  }, [manages_teams, only]);
  return useCallback((/** @type {string} */ bucket) => (teamName(bucket) ? `${teamName(bucket)} (${bucket})` : bucket), [managed, teams]);
}

/** Buckets of the team folders that `useTeamNames` has loaded, by the beginning of their names. @param {string} start in lower case */
export const teamsNamed = start => [...managed.names.keys()].filter(bucket => teamName(bucket)?.toLowerCase().startsWith(start));

/** Tells all lists, and the bar of used space, that files have changed. */
export function filesChanged() {
  fileListeners.forEach(listener => listener());
  void loadPlaces();
}

/** @param {() => void} reload is called after files have changed */
export const useFileChanges = reload => useListener(fileListeners, reload, [reload]);

/**
 * The highest folder above a key that the person can open.
 * @typedef {object} Top
 * @property {'home' | 'team' | 'shared' | 'bucket'} kind
 * @property {string} key of a shared file: that file
 * @property {string} name
 * @property {[string, string][]} above text and address of the page that lists it
 * @property {boolean} mayChange
 * @property {boolean} hasTrash
 * @property {boolean} [isOwn]
 */

/** @param {string} bucket @param {string} key @returns {Top} */
export function topOf(bucket, key) {
  const { home, teams, shared, lists_buckets } = places();
  if (home?.bucket === bucket) return { kind: 'home', key: '', name: t('places.home'), above: [], mayChange: true, hasTrash: true, isOwn: true };
  const team = teams.find(team => team.bucket === bucket);
  if (team) {
    const mayChange = team.access === 'change';
    return { kind: 'team', key: '', name: team.name, above: [[t('places.teams'), '#/teams']], mayChange, hasTrash: mayChange, isOwn: team.handed_over };
  }
  const shares = shared.filter(share => share.bucket === bucket && (isFolderKey(share.key) ? key.startsWith(share.key) : key === share.key));
  const [first] = shares.sort((a, b) => a.key.length - b.key.length);
  if (first) {
    const mayChange = shares.some(share => share.access === 'change' && isFolderKey(share.key));
    return { kind: 'shared', key: first.key, name: nameOf(first.key), above: [[t('places.shared'), '#/shared']], mayChange, hasTrash: false };
  }
  const isListed = lists_buckets || places().buckets.includes(bucket);
  /** @type {[string, string]} */
  const above = lists_buckets ? [t('places.files'), '#/files'] : [t('places.teams'), '#/teams'];
  return { kind: 'bucket', key: '', name: isListed ? (teamName(bucket) ?? bucket) : t('files.folder'), above: isListed ? [above] : [], mayChange: true, hasTrash: false };
}

/** @param {string} key */
export const isFolderKey = key => key === '' || key.endsWith('/');

/** The folders from the top down to this one. @param {string} bucket @param {string} folder @returns {{ name: string, key: string }[]} */
export function stepsTo(bucket, folder) {
  const top = topOf(bucket, folder);
  const parts = folder.slice(top.key.length).split('/').slice(0, -1);
  return [top, ...parts.map((part, index) => ({ name: part || '/', key: `${top.key}${parts.slice(0, index + 1).join('/')}/` }))];
}

/** Name of a file or folder, also of one that is a whole place. @param {string} bucket @param {string} key */
export const titleOf = (bucket, key) => (key ? nameOf(key) || '/' : topOf(bucket, key).name);

/** Whether a key is somebody else's, and in none of the person's places: behind a link, or in a share that has moved or ended. @param {string} bucket @param {string} key */
export const isForeign = (bucket, key) =>
  topOf(bucket, key).kind === 'bucket' && topOf(bucket, key).above.length === 0 && (bucket.startsWith('home-') || !isKnown());

/** A path as people read it, such as `My files/Photos/a.jpg`. It never has the folders above a shared one. @param {string} bucket @param {string} key */
export function pathText(bucket, key) {
  if (isForeign(bucket, key)) return titleOf(bucket, key);
  const top = topOf(bucket, key);
  return key === top.key ? top.name : `${top.name}/${key.slice(top.key.length)}`;
}

/** The path of a folder, without the slash at its end. @param {string} bucket @param {string} folder */
export const folderText = (bucket, folder) => pathText(bucket, folder).replace(/\/$/, '');

/** The places with a trash that the person can use, with their names. @returns {[string, string][]} */
export function placesWithTrash() {
  const { home, teams } = places();
  const buckets = [...(home ? [home] : []), ...teams.filter(team => team.access === 'change')].map(({ bucket }) => bucket);
  return buckets.map(bucket => [bucket, titleOf(bucket, '')]);
}

/** Address of the own files, or else of the page that lists what the person has. */
export function startAddress() {
  const { home, lists_buckets, shared, teams, buckets } = places();
  if (home) return addressOf(home.bucket);
  return lists_buckets ? '#/files' : shared.length > 0 && teams.length + buckets.length === 0 ? '#/shared' : '#/teams';
}
