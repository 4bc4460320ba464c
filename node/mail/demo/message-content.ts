/** The body and attachments of a message, as its recipient's mail client would present them. Reuses webmail's sanitiser. */
import type { Octets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { isViewable } from '#node/partners/webmail/mailbox/file-headers.ts';
import { encodeDocument } from '#node/partners/webmail/mailbox/message-document.ts';
import {
  extractMessageParts,
  findEmbeddedFiles,
  listMessageFiles,
  parseMessage,
} from '#node/partners/webmail/mailbox/message-parts.ts';
import { renderPartsForPrinting } from '#node/partners/webmail/pages/message-body.ts';

const LANGUAGE = 'en';

export interface AttachmentInfo {
  readonly name: string;
  readonly type: string;
  /** Approximate. */
  readonly sizeBytes: number;
  /** Whether a browser may show it. Other files can only be saved. */
  readonly isViewable: boolean;
}

export interface MessageFile {
  readonly name: string;
  readonly type: string;
  readonly content: Uint8Array;
}

export interface MessageContent {
  /** Whether the body has more than plain text. */
  readonly hasHtml: boolean;
  readonly attachments: readonly AttachmentInfo[];
  /** The sanitised body as an HTML document, with its images inlined. */
  document(): Uint8Array;
  attachment(index: number): MessageFile | null;
}

const NO_CONTENT: MessageContent = {
  hasHtml: false,
  attachments: [],
  document: () => new Uint8Array(0),
  attachment: () => null,
};

/** `octets` is null if the recipient cannot read the message. */
export async function readMessageContent(octets: Octets | null): Promise<MessageContent> {
  const parsed = octets && parseMessage(octets);
  if (!parsed) return NO_CONTENT;
  const body = await extractMessageParts(parsed, {
    language: LANGUAGE,
    showsRemoteImages: false,
    omitsLinkNotes: true,
  });
  const embedded = findEmbeddedFiles(parsed, body);
  const files = listMessageFiles(parsed, body, LANGUAGE).filter((_, index) => !embedded.has(index));
  return {
    hasHtml: body.parts.length > 1 || body.parts.some(({ kind }) => kind !== 'text'),
    attachments: files.map((file) => ({
      name: file.name,
      type: file.type,
      sizeBytes: file.sizeBytes,
      isViewable: isViewable(file),
    })),
    document() {
      const pieces = renderPartsForPrinting(body.parts, LANGUAGE);
      return concatChunks(
        encodeDocument(parsed.octets, { title: '', language: LANGUAGE, pieces, supportsDarkMode: false }),
      );
    },
    attachment(index) {
      const file = files[index];
      return file ? { name: file.name, type: file.type, content: concatChunks(file.content()) } : null;
    },
  };
}
