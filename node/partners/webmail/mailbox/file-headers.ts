/** The response headers for an attachment. The browser either downloads it, or shows it isolated from the mailbox. */
import { lookup } from 'mrmime';

const MEDIA_TYPE = /^[a-z0-9][a-z0-9!#$&^_.+-]{0,80}\/[a-z0-9][a-z0-9!#$&^_.+-]{0,80}$/;
/** Generic types, for which the file extension is a better guide. */
const GENERIC_TYPE =
  /^(?:application\/(?:octet-stream|x-download|download|force-download|binary)|text\/plain)$/;
const IMAGE_TYPE = /^image\/(?:jpeg|png|gif|webp|avif|bmp)$/;
const PDF = 'application/pdf';
const FILE_POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src 'self'";

interface NamedFile {
  readonly name: string;
  readonly type: string;
}

function effectiveType({ name, type }: NamedFile): string {
  const declared = type.toLowerCase().replace(/^image\/p?jpg$|^image\/pjpeg$/, 'image/jpeg');
  if (MEDIA_TYPE.test(declared) && !GENERIC_TYPE.test(declared)) return declared;
  return lookup(name) ?? (MEDIA_TYPE.test(declared) ? declared : 'application/octet-stream');
}

/** No other type is shown inline, since it could be a web page. */
export const isViewable = (file: NamedFile): boolean => {
  const type = effectiveType(file);
  return IMAGE_TYPE.test(type) || type === PDF;
};

export function fileHeaders(file: NamedFile, { wantsInline = false } = {}): Record<string, string> {
  const type = effectiveType(file);
  const isInline = wantsInline && isViewable(file);
  return {
    'content-type': type,
    'content-disposition': formatContentDisposition(file.name, isInline ? 'inline' : 'attachment'),
    // Browsers do not show PDFs in a sandbox, but their viewers are isolated anyway.
    'content-security-policy': type === PDF && isInline ? FILE_POLICY : `${FILE_POLICY}; sandbox`,
    'x-content-type-options': 'nosniff',
  };
}

/** RFC 6266 §4.3 and appendix D: an ASCII name for old clients, then the exact one (RFC 8187 §3.2). */
function formatContentDisposition(name: string, kind: 'inline' | 'attachment'): string {
  const asciiName = name
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .replace(/[^\x20-\x7e]|["\\%]/gu, '_');
  const encodedName = encodeURIComponent(name.toWellFormed()).replace(
    /['()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
  return `${kind}; filename="${asciiName}"; filename*=UTF-8''${encodedName}`;
}
