/** People in lists: an initial in a colour of their own, and their name. */
import { html } from '../../vendor/preact.js';
import { personName } from '../../format.js';
import { Icon } from '../../icons.js';
import { session } from '../../session.js';
import { t } from '../../text.js';

/** @typedef {{ id: string, name: string, login?: string, display_name: string | null }} Person */
/** @typedef {(Person & { kind: 'user' }) | { kind: 'former' | 'administrator' | 'visitor' | 'other' }} Author */

/** @type {Record<string, import('../../icons.js').IconName>} */
const ICONS = { former: 'user', administrator: 'settings', visitor: 'link', other: 'key' };

/** @param {Person} person */
export const fullName = ({ name, login = name, display_name }) => personName(login, display_name);

/** @param {Author} author */
export const isMe = author => author.kind === 'user' && Boolean(session()?.arn.endsWith(`/${author.name}`));

/** @param {Author} author */
export const authorName = author => (author.kind === 'user' ? (author.display_name ?? author.login ?? author.name) : t(`authors.${author.kind}`));

/** Only users have a letter, so no display name can pass for an administrator. @param {{ person?: Person, icon?: import('../../icons.js').IconName }} properties */
export function Avatar({ person, icon = 'user' }) {
  if (!person) return html`<i class="initial" aria-hidden="true"><${Icon} name=${icon} /></i>`;
  const hue = [...person.id].reduce((sum, letter) => (31 * sum + letter.charCodeAt(0)) % 359, 0);
  const [letter] = (person.display_name || person.login || person.name).toUpperCase();
  return html`<i class="initial" aria-hidden="true" data-letter=${letter} style=${{ '--hue': String(hue) }} />`;
}

/** @param {{ author?: Author | null }} properties */
export const AuthorAvatar = ({ author }) => html`<${Avatar} ...${author?.kind === 'user' ? { person: author } : { icon: author ? ICONS[author.kind] : 'file' }} />`;

/** The name of an author, with the user name where there is room. @param {Author} author */
export const signature = author => (author.kind === 'user' ? fullName(author) : authorName(author));

/** @param {{ author?: Author | null }} properties */
export const Byline = ({ author }) => author && html`<span class="byline" title=${signature(author)}><${AuthorAvatar} author=${author} /><bdi>${authorName(author)}</bdi></span>`;
