/**
 * Finds and removes files that can be detached without affecting the rest of a message: parts of a multipart/mixed that
 * do not belong to a signature, an attached message or an HTML page with its images. All other octets are preserved.
 */
import { getFileName } from './attachment.ts';
import { joinOctets, type Octets, sliceOctets } from './octets.ts';
import type { MimeEntity } from './tree.ts';

/** In message order. */
export function findDetachableFiles(root: MimeEntity): MimeEntity[] {
  if (root.contentType.value !== 'multipart/mixed') return [];
  const names = root.children.map(getFileName);
  return root.children.flatMap((part, index) => {
    if (part.children.length > 0) return findDetachableFiles(part);
    const name = names[index] ?? '';
    // Keep a file that is accompanied by a detached signature, such as `bob.asc.sig`.
    return names.some((other) => name !== '' && other.startsWith(`${name}.`)) ? [] : [part];
  });
}

/** Never empties a multipart. `removed` lists the parts that were actually removed. */
export function detachFiles(
  octets: Octets,
  root: MimeEntity,
  files: ReadonlySet<MimeEntity>,
): { readonly octets: Octets; readonly removed: readonly MimeEntity[] } {
  const removed: MimeEntity[] = [];
  const rest: Octets[] = [];
  let offset = 0;
  const cut = (multipart: MimeEntity): void => {
    let previousEnd = multipart.preambleEnd;
    const isEmptied = multipart.children.every((part) => files.has(part));
    for (const part of multipart.children) {
      if (files.has(part) && !isEmptied) {
        // Also remove the preceding delimiter.
        rest.push(sliceOctets(octets, offset, previousEnd));
        offset = part.end;
        removed.push(part);
      } else cut(part);
      previousEnd = part.end;
    }
  };
  cut(root);
  rest.push(sliceOctets(octets, offset, octets.sizeBytes));
  return { octets: joinOctets(rest), removed };
}
