/** The server's search for users. It answers with a part at a time, and a part can be empty. */
import { useEffect, useState } from '../vendor/preact.js';
import { call } from '../client.js';

/**
 * @typedef {object} User
 * @property {string} name
 * @property {string} created
 * @property {string | null} display_name
 * @property {string | null} email
 * @property {boolean} disabled
 * @property {boolean} awaits_approval
 * @property {boolean | null} has_password `null` if the reader may see neither this nor the home
 * @property {{ bytes: number, quota: number | null } | null} home
 */

/** Users that are shown at first, and added on request. */
const STEP = 50;

/** Milliseconds without typing before the server is asked. */
const PAUSE = 200;

export function useUsers() {
  const [question, setQuestion] = useState({ text: '', state: '' });
  const [wanted, setWanted] = useState(STEP);
  // The answer to the last question stays until that to the next one is there.
  const [answer, setAnswer] = useState({ question: {}, users: /** @type {User[]} */ ([]), next: /** @type {string | null} */ (null), error: /** @type {any} */ (null) });
  const isCurrent = answer.question === question;
  const isLoading = !isCurrent || (!answer.error && answer.next !== null && answer.users.length < wanted);
  useEffect(() => {
    if (!isLoading) return;
    const abort = new AbortController();
    const [known, after] = isCurrent ? [answer.users, answer.next] : [[], null];
    const ask = () => call('POST', 'users/search', { text: question.text, state: question.state || undefined, after }, { signal: abort.signal }).then(
      ({ users, next }) => abort.signal.aborted || setAnswer({ question, users: [...known, ...users], next, error: null }),
      error => abort.signal.aborted || setAnswer({ question, users: known, next: after, error }),
    );
    const timer = setTimeout(ask, !isCurrent && question.text ? PAUSE : 0);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [question, answer, isLoading]);
  /** @param {Partial<typeof question>} changes */
  const change = changes => {
    setQuestion(question => ({ ...question, ...changes }));
    setWanted(STEP);
  };
  return {
    ...question,
    rows: answer.users.slice(0, wanted),
    error: answer.error,
    isLoading,
    hasMore: answer.users.length > wanted || answer.next !== null,
    more: () => {
      setWanted(Math.min(wanted, answer.users.length) + STEP);
      if (answer.error) setAnswer({ ...answer, error: null });
    },
    find: (/** @type {string} */ typed) => change({ text: typed.trim() }),
    filter: (/** @type {string} */ state) => change({ state }),
    reload: () => setQuestion(question => ({ ...question })),
  };
}
