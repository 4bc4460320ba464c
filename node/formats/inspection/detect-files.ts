/** The types of a message's attachments by their content. A file in an archive is listed under the archive's name. */
import type { Octets } from '#domain/formats/mime/octets.ts';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { DetectedFile } from '#domain/policy/facts.ts';
import { isContainerType } from '#node/formats/documents/file-type.ts';
import { createBudgetedReader } from './document-budget.ts';
import { createMessageLimits } from './limits.ts';
import { readMessageParts } from './message-parts.ts';
import type { DocumentPort } from './port.ts';

/** Only the confined process may open these. Office documents are among them. */
const isContainer = (type: string): boolean =>
  type === 'application/x-ole-storage' || (isContainerType(type) && type !== 'message/rfc822');
const NAME_CHARACTERS_MAX = 255;
/** The start of uuencode, yEnc or a calendar, which can carry files. */
const FILE_IN_TEXT = /^(?:begin(?:-base64)? +[0-7]{3,4} |=ybegin |BEGIN:VCALENDAR)/m;

/** Rejects with the code `unavailable` if a container has to be opened and no process can read it. */
export async function detectFiles(
  octets: Octets,
  entity: MimeEntity,
  documents: DocumentPort,
): Promise<DetectedFile[]> {
  const limits = createMessageLimits();
  const read = createBudgetedReader(documents, limits);
  const files: DetectedFile[] = [];
  let hasUnknown = false;
  await readMessageParts(octets, entity, {
    places: new Set(['attachments']),
    limits,
    filesOnly: true,
    text() {},
    document() {},
    picture() {},
    reportUnknownCharset() {},
    longText(text) {
      hasUnknown ||= FILE_IN_TEXT.test(text.toString('latin1'));
    },
    reportUnreadable(cause) {
      hasUnknown ||= cause !== 'encrypted' && cause !== 'no-text';
    },
    async file({ name, declaredType, type, bytes }) {
      const { types = [''], unreadable } = isContainer(type)
        ? await read({ bytes, isText: false, depth: 0 }, { kind: 'detect' })
        : { types: [type], unreadable: [] };
      hasUnknown ||= unreadable.some((cause) => cause !== 'no-text');
      for (const detectedType of types)
        files.push({
          name: sanitizeLine(name).slice(-NAME_CHARACTERS_MAX),
          type: declaredType,
          detectedType,
        });
    },
  });
  return hasUnknown ? [...files, { name: '', type: '', detectedType: '' }] : files;
}
