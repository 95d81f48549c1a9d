/**
 * The session of the person who uses the page. It is in the storage of the tab, so it survives a reload. Tabs give it to each
 * other, so links can be opened in new ones; it ends with the last. If the person wants to stay signed in, it is in the storage of the
 * browser instead.
 *
 * The page renews it early while somebody works, so that it does not end in the middle of an upload. Renewed or not, everybody
 * has to sign in again after seven days, or after 30 with "Stay signed in".
 */

/**
 * @typedef {object} Person
 * @property {string} expires end of the session by the clock of this browser
 * @property {string} name
 * @property {string | null} [displayName]
 * @property {string} [signIn] id in the list of the person's sessions
 * @property {string} arn
 * @property {string} account
 * @property {boolean} [isAdministrator]
 * @property {string | null} [home] bucket with the home folder
 * @property {boolean} [stays] the session outlives the tabs
 * @property {number} [renewAt] time from which the session is renewed, in milliseconds; never without it
 */

/** @typedef {import('./sigv4.js').Credentials & Person} Session */

const KEY = 'holdall-session';

/** Time between two attempts to renew a session, in milliseconds. */
const PAUSE = 5 * 60 * 1000;

/** A session that outlives the tabs is renewed at this age, so that most of its time is left when they close. In milliseconds. */
const STAY_PAUSE = 15 * 60 * 1000;

/** Key of the person who had the last session in this tab. */
const LAST = 'holdall-last-person';

/** @type {Set<() => void>} */
const listeners = new Set();

/** Messages of tabs to all others: a new session, `null` after a sign-out, or `find` to ask for the session. */
const tabs = new BroadcastChannel(KEY);
tabs.onmessage = ({ data }) => {
  if (data !== 'find') store(data);
  else if (read()) tabs.postMessage(read());
};

/** @param {Storage} storage @returns {Session | null} */
function readFrom(storage) {
  /** @type {Session | null} */
  const stored = JSON.parse(storage.getItem(KEY) ?? 'null');
  if (!stored || Date.parse(stored.expires) > Date.now()) return stored;
  storage.removeItem(KEY);
  return null;
}

const read = () => readFrom(sessionStorage) ?? readFrom(localStorage);

/** @param {Session | null} next */
function write(next) {
  const [used, other] = next?.stays ? [localStorage, sessionStorage] : [sessionStorage, localStorage];
  if (next) used.setItem(KEY, JSON.stringify(next));
  else used.removeItem(KEY);
  other.removeItem(KEY);
}

/** @param {Session | null} next */
function store(next) {
  write(next);
  if (next) sessionStorage.setItem(LAST, next.arn);
  listeners.forEach(listener => listener());
}

/** Whether somebody else has used this tab before, so that its address is one of theirs. @param {string} arn */
export const followsAnother = arn => (sessionStorage.getItem(LAST) ?? arn) !== arn;

/** Session of a visitor of a share link. It replaces that of the tab while the page of the link is open. @type {Session | null} */
let visitor = null;

/** @param {Session | null} next */
export function setVisitor(next) {
  visitor = next;
  listeners.forEach(listener => listener());
}

export const isVisitor = () => visitor !== null;

/** @returns {Session | null} the session, if somebody has signed in and it has not ended. Its use renews it. */
export function session() {
  if (visitor) return Date.parse(visitor.expires) > Date.now() ? visitor : null;
  const current = read();
  if (current?.renewAt && current.renewAt < Date.now()) void renew(current);
  return current;
}

/** Sets the session, or ends it. @param {Session | null} next */
export function setSession(next) {
  // A link that has ended does not sign anybody out.
  if (visitor) return setVisitor({ ...visitor, expires: new Date(0).toISOString() });
  store(next);
  tabs.postMessage(next);
}

/**
 * Calls `listener` after each sign-in and sign-out.
 * @param {() => void} listener
 * @returns {() => void} ends this
 */
export function onSession(listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Asks the other tabs for their session, if this one has none. They answer at once or never. */
export async function findSession() {
  const current = read();
  if (current) return sessionStorage.setItem(LAST, current.arn);
  tabs.postMessage('find');
  await new Promise(resolve => {
    const stop = onSession(() => resolve(stop()));
    setTimeout(resolve, 100);
  });
}

/**
 * Converts the reply of a call that starts a session.
 * @param {Record<string, any>} reply
 * @param {boolean} [stays]
 * @returns {Session}
 */
export function toSession({ access_key, secret_key, session_token, session_id, seconds, name, display_name, arn, account, home, administrator }, stays = false) {
  const [now, lifetime] = [Date.now(), seconds * 1000];
  return {
    id: access_key,
    secret: secret_key,
    token: session_token,
    expires: new Date(now + lifetime).toISOString(),
    renewAt: now + (stays ? STAY_PAUSE : Math.max(lifetime / 2, PAUSE)),
    stays,
    name,
    displayName: display_name,
    signIn: session_id,
    arn,
    account,
    home,
    isAdministrator: administrator,
  };
}

/** @param {Session} current */
async function renew(current) {
  write({ ...current, renewAt: Date.now() + PAUSE });
  const { call } = await import('./client.js');
  const reply = await call('POST', 'session', { stay: Boolean(current.stays) }, { credentials: current }).catch(() => null);
  // Somebody else may have signed in meanwhile.
  if (reply && read()?.id === current.id) setSession(toSession(reply, current.stays));
}
