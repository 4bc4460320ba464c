/** Messages as people write them, for benchmarks in which content rules read the text. */
import { freshProse } from './content-texts.ts';
import { KB } from './sample-messages.ts';

const HTML_HEAD = '<html><head><style>p.MsoNormal {margin:0cm; font-size:11.0pt}</style></head><body>';
const PARAGRAPH =
  '<p class="MsoNormal"><span lang="EN-GB" style="font-family:Calibri,sans-serif;color:#1F497D">';
/** Of a message in both forms. The rest is the HTML version, with its markup. */
const PLAIN_SHARE = 0.255;

function quotedPrintable(text: string): string {
  const escaped = Buffer.from(text)
    .toString('latin1')
    .replace(/[=\x80-\xff]/g, (byte) => `=${byte.charCodeAt(0).toString(16).toUpperCase()}`);
  // A soft line break never comes before a dot, which the load generator would not escape.
  return escaped.replace(/(?=[^\r\n]{77})[^\r\n]{60,73}(?<!=|=.)(?![. ])/g, '$&=\r\n');
}

const textPart = (subtype: string, text: string): string =>
  `Content-Type: text/${subtype}; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n${quotedPrintable(text)}\r\n`;

/** Business prose as plain text and as HTML, the way Outlook sends it. `ending` is its last line. */
export function letterEntity(sizeBytes: number, ending = 'Alice'): string {
  const text = `${freshProse(sizeBytes * PLAIN_SHARE).trimEnd()}\r\n${ending}`;
  const paragraphs = text.split('\r\n').map((line) => `${PARAGRAPH}${line}</span></p>\r\n`);
  return [
    'Content-Type: multipart/alternative; boundary="version"\r\n',
    `--version\r\n${textPart('plain', text)}`,
    `--version\r\n${textPart('html', `${HTML_HEAD}\r\n${paragraphs.join('')}</body></html>`)}`,
    '--version--\r\n',
  ].join('\r\n');
}

/** The text that accompanies an attachment. */
export const coverNote = (): string => letterEntity(2 * KB);
