/** The worker's job for a preview: opens a quarantined message, and decrypts it as the pipeline would. No key is learned from it. */
import { decodeSubjectLeniently } from '#domain/formats/mime/subject.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import type { ParsedMail } from '#domain/mail/stages.ts';
import { extractDocumentText } from '#node/formats/inspection/document-text.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import { type MailContent, parseContent, repairMime } from '#node/mail/pipeline/content/content.ts';
import { findProtectedParts } from '#node/mail/pipeline/content/protected-part.ts';
import { unpackForPdf, unwrapWinmail } from '#node/mail/pipeline/content/winmail.ts';
import type { DecryptKeys, PolicySnapshot, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
import type { UnwrapPorts } from '#node/mail/pipeline/decrypt/layer.ts';
import {
  decryptStoredMessage,
  hasPlaintext,
  type OldMessage,
} from '#node/mail/pipeline/later/decrypt-stored-message.ts';
import { subjectCommands } from '#node/mail/pipeline/rewrite/rewrite.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';
import { previewContent, previewSource } from './preview-content.ts';

/** The recipients whose keys are tried. */
const RECIPIENTS_MAX = 20;
const NO_KEYS: DecryptKeys = { decryptCertificates: [], decryptOpenPgp: [] };

export interface PreviewJob {
  /** The path of the sealed file. */
  readonly preview: string;
}

type PreviewPorts = UnwrapPorts & { readonly keys: Pick<KeysPort, 'openSealedKey'> };

export function readPreview(
  job: PreviewJob,
  requestFacts: RequestFacts<PolicySnapshot>,
  ports: PreviewPorts,
): Promise<MessagePreview> {
  return withSealedFile(job.preview, ports.keys, async ({ header, octets }: OpenedFile<SpoolHeader>) => {
    const content = parseContent(octets);
    if (content === null) return previewSource(octets);
    const mail = { ...content, header };
    const { plain, isDecrypted } = await unwrapForPreview(mail, requestFacts, ports);
    const preview = await previewContent(repairMime(unpackForPdf(plain), true), {
      readFile: (bytes, charsMax) =>
        extractDocumentText(bytes, charsMax, (request) => ports.callMain('readDocuments', request)),
      secretCommands: await findSecretCommands(mail, requestFacts),
    });
    return { ...preview, isDecrypted };
  });
}

/** Outgoing mail is never decrypted, but an opaque signature around it is removed. */
async function unwrapForPreview(
  mail: ParsedMail,
  requestFacts: RequestFacts<PolicySnapshot>,
  ports: UnwrapPorts,
): Promise<{ plain: MailContent; isDecrypted: boolean }> {
  const { header, ...content } = mail;
  let plain: MailContent = unwrapWinmail(content);
  if (findProtectedParts(plain).length === 0) return { plain, isDecrypted: false };
  const isIncoming = header.session.zone === 'outside';
  for (const { address } of header.envelope.recipients.slice(0, isIncoming ? RECIPIENTS_MAX : 1)) {
    const message: OldMessage = {
      content,
      header,
      recipient: address,
      resolveKeys: isIncoming ? undefined : async () => NO_KEYS,
    };
    const { version, outcome } = await decryptStoredMessage(message, requestFacts, ports);
    plain = version;
    if (outcome !== 'no-key') return { plain, isDecrypted: hasPlaintext(outcome) };
  }
  return { plain, isDecrypted: false };
}

/** The commands that carry a value, as in `{pdf-password=…}` or `[pw:…]`. */
async function findSecretCommands(
  mail: ParsedMail,
  requestFacts: RequestFacts<PolicySnapshot>,
): Promise<ReadonlySet<string>> {
  // Most messages are not classified again, in case that is what they were quarantined for.
  if (!/[{｛[［]/.test(decodeSubjectLeniently(mail.entity.header))) return new Set();
  const { policy, facts } = await classify(mail, requestFacts, async () => null);
  return new Set([...subjectCommands(policy, facts)].filter((word) => /(?:=|:\])$/.test(word)));
}
