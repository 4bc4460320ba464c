/**
 * Files that can be taken out of a mail without harm to the rest: parts of a multipart/mixed that belong to no signature, no
 * attached mail and no page of text with its pictures. All other octets stay as they are.
 */
import { fileNameOf } from './attachment.ts';
import { joinOctets, type Octets, windowOf } from './octets.ts';
import type { MimeEntity } from './tree.ts';

/** In the order of the mail. */
export function looseFiles(root: MimeEntity): MimeEntity[] {
  if (root.contentType.value !== 'multipart/mixed') return [];
  const names = root.children.map(fileNameOf);
  return root.children.flatMap((part, at) => {
    if (part.children.length > 0) return looseFiles(part);
    const name = names[at] ?? '';
    // A signature of the file lies beside it: `bob.asc.sig`.
    return names.some((other) => name !== '' && other.startsWith(`${name}.`)) ? [] : [part];
  });
}

/** A multipart keeps its last part, whatever is asked. `taken`: those that are out. */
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
        // With the delimiter in front of it.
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
