/**
 * Lists the pictures that a PDF stores, without parsing it. They are streams, so their dictionaries are neither compressed nor
 * encrypted. Pictures that are part of a page's content are not listed.
 */
import { hash } from 'node:crypto';
import { memoised } from '#domain/kernel/memoised.ts';

const TOKEN =
  /(?<!\d)(\d{1,10})\s{1,2}\d{1,5}\s{1,2}obj|\/S?Mask\s{1,8}(\d{1,10})\s|\/Subtype\s{0,8}\/Image|endobj/g;
const REFERENCE = /(?<!\d)(\d{1,10}) 0 R/g;
/** A picture, its mask, a colour space and its profile. */
const DEPTH_MAX = 4;

/**
 * Returns their digests by object number. Copies share a digest, as the stationery of merged letters does. The mask of a picture
 * is not a picture of its own.
 */
export function listPictures(pdf: Buffer): Map<number, string> {
  const text = pdf.toString('latin1');
  const pictures = new Set<number>();
  const masks = new Set<number>();
  /** Null if the end of an object is ambiguous, or if the object was revised. */
  const bodies = new Map<number, string | null>();
  let current = 0;
  let start = 0;
  for (const match of text.matchAll(TOKEN)) {
    const [token, object, mask] = match;
    if (object !== undefined) {
      current = Number(object);
      start = match.index + token.length;
    } else if (mask !== undefined) masks.add(Number(mask));
    else if (token === 'endobj')
      bodies.set(current, bodies.has(current) ? null : text.slice(start, match.index));
    else pictures.add(current);
  }
  const digests = new Map<number, string>();
  const digest = (id: number, depth: number): string =>
    memoised(digests, id, () => {
      const body = bodies.get(id);
      if (!body || depth === DEPTH_MAX) return `${id} 0 R`;
      return hash(
        'sha256',
        body.replace(REFERENCE, (_, target: string) => digest(Number(target), depth + 1)),
      );
    });
  return new Map([...pictures.difference(masks)].map((id) => [id, digest(id, 0)]));
}
