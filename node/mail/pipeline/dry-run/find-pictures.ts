/** Lists the pictures in a file that an operator could mark as known. It parses untrusted input, and runs in a dry run's thread. */
import { asBuffer } from '#domain/formats/mime/text.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import type { Message } from '#domain/kernel/text/message.ts';
import type { ScopedQuery } from '#domain/policy/content/inspection.ts';
import { reason } from '#domain/policy/reasons.ts';
import { isPicture, sniffMediaType } from '#node/formats/documents/file-type.ts';
import { inspectMessage } from '#node/formats/inspection/inspect-message.ts';
import { identifyPicture } from '#node/formats/inspection/picture-judge.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { readMessageFile } from './dry-run-message.ts';
import type { FoundPicture } from './results.ts';

const PICTURES_MAX = 100; // An operator has to choose among them.

const READ_EVERYTHING: ScopedQuery = {
  query: { words: [], patterns: [], detectors: [] },
  in: ['body', 'attachments'],
};

export interface PictureRequest {
  /** A picture, or a message (.eml). */
  readonly file: Uint8Array;
}

export type PictureResult =
  | { readonly kind: 'refused'; readonly reason: Message }
  | { readonly kind: 'pictures'; readonly pictures: readonly FoundPicture[] };

/** For a picture, the result is that picture. For a message, it is all its pictures, the unreadable ones first. */
export async function findPictures(
  { file }: PictureRequest,
  documents: DocumentPort,
): Promise<PictureResult> {
  if (isPicture(sniffMediaType(asBuffer(file)))) {
    const { hash: sha256, width, height } = identifyPicture(file);
    return { kind: 'pictures', pictures: [{ sha256, name: '', width, height, isReadable: false }] };
  }
  const message = readMessageFile(file);
  if ('code' in message) {
    const isOtherFile = message.code === 'testMessage.noHeader';
    return { kind: 'refused', reason: isOtherFile ? reason('testMessage.noPicture') : message };
  }
  const parsed = parseMime(message.octets);
  if (parsed.kind === 'failed') return { kind: 'refused', reason: reason('testMessage.noPicture') };
  const pictures = new Map<string, FoundPicture>();
  await inspectMessage(message.octets, parsed.value, [READ_EVERYTHING], {
    documents,
    onPicture({ hash: sha256, ...picture }) {
      // The same picture can be readable in one place and unreadable in another.
      if (pictures.get(sha256)?.isReadable !== false) pictures.set(sha256, { sha256, ...picture });
    },
  });
  const sorted = [...pictures.values()].sort((a, b) => Number(a.isReadable) - Number(b.isReadable));
  return { kind: 'pictures', pictures: sorted.slice(0, PICTURES_MAX) };
}
