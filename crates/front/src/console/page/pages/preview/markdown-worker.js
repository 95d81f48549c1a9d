/** Parses Markdown beside the page, which can then give up on a text that takes too long. */
import { Lexer } from '../../vendor/marked.js';

onmessage = ({ data }) => {
  try {
    postMessage(Lexer.lex(data));
  } catch {
    postMessage(null); // It is nested too deeply.
  }
};
