/**
 * Builds a document from a message's HTML. It cannot run scripts or fetch anything: its response has a
 * Content-Security-Policy that the HTML cannot relax, and its images are inlined.
 */
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

type DocumentParts = readonly (string | MimeEntity)[];

/** The default style sheet. A message that specifies colours is assumed to expect a white background. */
const STYLE = `
html{font:1.0625rem/1.5 system-ui,"Segoe UI",Roboto,"Noto Sans",sans-serif;color-scheme:light;background:#fff;color:#1f2933}
body{margin:0;overflow-wrap:anywhere}
img{max-width:100%!important;height:auto!important}
pre{white-space:pre-wrap}
table,div,p{max-width:100%}
@media screen{td,th{overflow-wrap:break-word}td a{overflow-wrap:anywhere}}
blockquote{margin:.6em 0 .6em .2em;padding-inline-start:.7em;border-inline-start:2px solid #9aa5b1}
blockquote blockquote blockquote blockquote blockquote{margin-inline-start:0;padding-inline-start:0;border:0}
:where(a[href]){color:#0a54ad}
dl{display:grid;grid-template-columns:max-content 1fr;gap:.2em 1em}
dd{margin:0}
.plain{white-space:pre-wrap}
@media(max-width:30rem){table,td,th{width:auto!important;min-width:0!important}td,th{font-size:min(1em,.9rem)}body{overflow-x:auto}}
`;
/** Pads a white message on a dark page. */
const LIGHT_ON_DARK_STYLE = '@media(prefers-color-scheme:dark){body{padding:.75rem}}';
const DARK_STYLE = `
@media(prefers-color-scheme:dark){html{color-scheme:dark;background:#1d232a;color:#e6eaee}:where(a[href]){color:#8ec5ff}}
`;

export interface MessageDocument {
  readonly title: string;
  readonly language: string;
  readonly pieces: DocumentParts;
  readonly supportsDarkMode: boolean;
}

export function* encodeDocument(octets: Octets, document: MessageDocument): Generator<Uint8Array> {
  const { title, language, pieces, supportsDarkMode } = document;
  const head =
    `<!doctype html><html dir="auto" lang="${language}"><head><meta charset="utf-8">` +
    `<meta name="viewport" content="width=device-width, initial-scale=1"><title>${title}</title><style>${STYLE}${supportsDarkMode ? DARK_STYLE : LIGHT_ON_DARK_STYLE}</style></head>`;
  yield Buffer.from(head);
  for (const piece of pieces) {
    if (typeof piece === 'string') yield Buffer.from(piece);
    else {
      yield Buffer.from(`data:${piece.contentType.value};base64,`);
      yield* encodeBase64(decodedBody(octets, piece));
    }
  }
}

/**
 * `allow-same-origin` lets our own page measure the content's height. The message cannot exploit it, since its scripts
 * never run. `showsRemoteImages` is set if the reader asked for them.
 */
export const documentHeaders = ({ showsRemoteImages = false } = {}): Readonly<Record<string, string>> => ({
  'content-type': 'text/html; charset=utf-8',
  'content-security-policy': [
    "default-src 'none'",
    `img-src data:${showsRemoteImages ? ' https:' : ''}`,
    "style-src 'unsafe-inline'",
    "form-action 'none'",
    "base-uri 'none'",
    "frame-ancestors 'self'",
    'sandbox allow-same-origin allow-popups allow-popups-to-escape-sandbox',
  ].join('; '),
  'x-frame-options': 'SAMEORIGIN',
  'x-dns-prefetch-control': 'off',
});
