/** How a file from a letter is answered: a browser saves it, or shows it where nothing in it can reach the mailbox. */
import { lookup } from 'mrmime';

const TYPE = /^[a-z0-9][a-z0-9!#$&^_.+-]{0,80}\/[a-z0-9][a-z0-9!#$&^_.+-]{0,80}$/;
/** What says nothing: the ending of the name knows more. */
const VAGUE = /^(?:application\/(?:octet-stream|x-download|download|force-download|binary)|text\/plain)$/;
const PICTURE = /^image\/(?:jpeg|png|gif|webp|avif|bmp)$/;
const PDF = 'application/pdf';
const NO_POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src 'self'";

interface NamedFile {
  readonly name: string;
  readonly type: string;
}

function typeOf({ name, type }: NamedFile): string {
  const declared = type.toLowerCase().replace(/^image\/p?jpg$|^image\/pjpeg$/, 'image/jpeg');
  if (TYPE.test(declared) && !VAGUE.test(declared)) return declared;
  return lookup(name) ?? (TYPE.test(declared) ? declared : 'application/octet-stream');
}

/** Nothing else is shown: it could be a page. */
export const isViewable = (file: NamedFile): boolean => {
  const type = typeOf(file);
  return PICTURE.test(type) || type === PDF;
};

export function fileHeaders(file: NamedFile, isViewed: boolean): Record<string, string> {
  const type = typeOf(file);
  const isShown = isViewed && isViewable(file);
  return {
    'content-type': type,
    'content-disposition': disposition(file.name, isShown ? 'inline' : 'attachment'),
    // Browsers show no PDF in a sandbox; its viewer is one of its own.
    'content-security-policy': type === PDF && isShown ? NO_POLICY : `${NO_POLICY}; sandbox`,
    'x-content-type-options': 'nosniff',
  };
}

/** RFC 6266 §4.3 and appendix D: the plain name for old programs, then the real one (RFC 8187 §3.2). */
function disposition(name: string, kind: 'inline' | 'attachment'): string {
  const plain = name
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .replace(/[^\x20-\x7e]|["\\%]/gu, '_');
  const exact = encodeURIComponent(name.toWellFormed()).replace(
    /['()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );
  return `${kind}; filename="${plain}"; filename*=UTF-8''${exact}`;
}
