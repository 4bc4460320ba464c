/** Pictures that a text names by their Content-ID (RFC 2392). */
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { bareId } from './mail-content.ts';

/** The part that a `cid:` address names. */
export function namedPart(source: string, byId: ReadonlyMap<string, MimeEntity>): MimeEntity | undefined {
  if (!/^cid:/i.test(source)) return undefined;
  const id = bareId(source.slice(4));
  return byId.get(id) ?? byId.get(decoded(id));
}

/** RFC 2392 §2: the identifier is written as a URL. */
function decoded(id: string): string {
  try {
    return decodeURIComponent(id);
  } catch {
    return id;
  }
}
