/**
 * Finds and removes files that can be detached without affecting the rest of a message: parts of a multipart/mixed that
 * do not belong to a signature, an attached message or an HTML page with its images. All other octets are preserved.
 */
import { fileNameOf } from './attachment.ts';
import { joinOctets, type Octets, windowOf } from './octets.ts';
import type { MimeEntity } from './tree.ts';

/** In message order. */
export function detachableFiles(root: MimeEntity): MimeEntity[] {
  if (root.contentType.value !== 'multipart/mixed') return [];
  const names = root.children.map(fileNameOf);
  return root.children.flatMap((part, at) => {
    if (part.children.length > 0) return detachableFiles(part);
    const name = names[at] ?? '';
    // Keep a file that is accompanied by a detached signature, such as `bob.asc.sig`.
    return names.some((other) => name !== '' && other.startsWith(`${name}.`)) ? [] : [part];
  });
}

/** Never empties a multipart. `taken` lists the parts that were actually removed. */
export function withoutFiles(
  octets: Octets,
  root: MimeEntity,
  files: ReadonlySet<MimeEntity>,
): { readonly octets: Octets; readonly taken: readonly MimeEntity[] } {
  const taken: MimeEntity[] = [];
  const rest: Octets[] = [];
  let at = 0;
  const cut = (multipart: MimeEntity): void => {
    let before = multipart.preambleEnd;
    const isEmptied = multipart.children.every((part) => files.has(part));
    for (const part of multipart.children) {
      if (files.has(part) && !isEmptied) {
        // Also remove the preceding delimiter.
        rest.push(windowOf(octets, at, before));
        at = part.end;
        taken.push(part);
      } else cut(part);
      before = part.end;
    }
  };
  cut(root);
  rest.push(windowOf(octets, at, octets.sizeBytes));
  return { octets: joinOctets(rest), taken };
}
