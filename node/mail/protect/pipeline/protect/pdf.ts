/**
 * PDF for the mail line: the mail in an encrypted PDF under the password of its pair, in a carrier mail of its own,
 * signed where the rule says so.
 */

import { type SmallFile, withFiles } from '#domain/formats/mime/attach-files.ts';
import { subjectOf } from '#domain/formats/mime/subject.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { CopyGroup } from '#domain/mail/groups.ts';
import { answerableFor, type Version } from '#domain/mail/stages.ts';
import { carrierMail } from '#domain/partners/pdf/carrier-mail.ts';
import { effectiveTemplate } from '#domain/partners/pdf/effective-template.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import type { PdfButton, PdfRequest, PdfResult } from '#node/formats/pdf/port.ts';
import { itemOfMail, type MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import { entityOf, entityOfPieces, type OpeningMail } from '../content/content.ts';
import { filesOfKinds } from '../content/key-files.ts';
import { unpackedForPdf } from '../content/winmail.ts';
import type { LinePorts, MakePdf } from '../contracts/ports.ts';
import type { FactsAnswer, PdfPasswordAnswer } from '../contracts/requests.ts';
import type {
  OnlineLetter,
  PdfPassed,
  Protected,
  Protector,
  StampedMail,
} from '../contracts/rewritten-mail.ts';
import { letterHeader, sealedLetter } from './webmail.ts';

/** Its button may lead to the letter. */
type Ready = Omit<PdfPasswordAnswer & { kind: 'ready' }, 'reply'> & { readonly reply: PdfButton | null };

interface Carried {
  readonly carrier: Version | Protected;
  /** For the trace. */
  readonly note: { readonly note?: Reason };
}

export function pdfProtector(
  mail: StampedMail,
  { pdfPolicy }: FactsAnswer,
  ports: LinePorts,
  signers: Readonly<Record<SignMethod, Protector>>,
): Protector {
  const { session } = mail.header;
  const sender = answerableFor(mail) ?? ''; // The plan makes no PDF for a mail without one.

  async function protect(version: Version, group: CopyGroup): Promise<Protected> {
    const passed = mail.passwords.get(group.encryptTo[0] ?? '');
    if (passed?.answer.kind !== 'ready' || !passed.password)
      throw new Error('a PDF for whom there is no password');
    const read = pdfOnline(mail, { ...version, ...unpackedForPdf(version) }, group, passed, sender, ports);
    const answer = read ? { ...passed.answer, reply: read.button } : passed.answer;
    const { carrier, note: told } = await carry(version, group, answer, passed.password);
    if (!('octets' in carrier)) return carrier;
    const note = { ...told, ...(read && { online: read.letter }) };
    const { sign } = group.copy.protection;
    if (!sign) return { pieces: carrier.octets.chunks(), sevenBit: true, ...note };
    const protection = { ...group.copy.protection, encrypt: null };
    return {
      ...(await signers[sign](carrier, { ...group, copy: { ...group.copy, protection } }, [])),
      ...note,
    };
  }

  async function carry(
    version: Version,
    group: CopyGroup,
    answer: Ready,
    password: string,
  ): Promise<Carried> {
    const language = answer.partnerLanguage;
    const made = await makeAtAll(ports.makePdf, {
      ...unpackedForPdf(version),
      template: effectiveTemplate(answer.template, language, sender.slice(sender.lastIndexOf('@') + 1)),
      language,
      password,
      algorithm: pdfPolicy.encryption,
      recipient: group.encryptTo[0] ?? '',
      reply: answer.reply,
      isOwnCopy: mail.header.portalCopy !== undefined,
      attachOriginal: pdfPolicy.attachOriginal,
      nowMs: session.receivedAtMs,
    });
    if ('refused' in made) {
      const detail = `password ${made.refused}`;
      return { carrier: { failure: 'recipient-key-missing', detail }, note: {} };
    }
    const { header } = version.entity;
    const carrier = carrierMail({
      header,
      added: group.copy.headerEdits.flatMap((e) => (e.kind === 'add' ? [e.name.toLowerCase()] : [])),
      subject: pdfPolicy.subject === 'copied' ? subjectOf(header) : null,
      sender,
      ownCopyFor: mail.header.portalCopy ? (group.encryptTo[0] ?? null) : null,
      language,
      mailText: answer.template.texts[language].mailText,
      button: answer.reply && (answer.reply.opensLetter ? 'letter' : 'answer'),
      boundary: newBoundary(),
      pdf: made.pieces,
    });
    const files = filesOfKinds(mail.keyFiles, group.copy.keys);
    const written = withAttached(entityOfPieces(carrier, ports.settings.layout.scratch), files);
    if (!written) throw new Error('a carrier mail that cannot be read');
    const note =
      made.notRendered === null ? {} : { note: `PDF by the built-in renderer: ${made.notRendered}` };
    return { carrier: { ...written, verdict: version.verdict, opened: false }, note };
  }

  return protect;
}

function withAttached(carrier: OpeningMail | null, files: readonly SmallFile[]): OpeningMail | null {
  if (carrier === null || files.length === 0) return carrier;
  return entityOf(withFiles(carrier.octets, carrier.entity, files, newBoundary));
}

/** AES-128 takes less of a password: one that was set before the policy asked for it goes by AES-256. */
async function makeAtAll(makePdf: MakePdf, request: PdfRequest): Promise<PdfResult> {
  const made = await makePdf(request);
  return 'refused' in made ? makePdf({ ...request, algorithm: 'aes-256' }) : made;
}

interface ReadOnline {
  readonly letter: OnlineLetter;
  /** Behind the button in the PDF. */
  readonly button: PdfButton;
}

/**
 * A letter that goes out as PDF, as it is kept on the webmail servers: for telephones, which do not open files inside a PDF. Its mailbox
 * opens with the password of the PDF, and the button in the PDF leads there.
 * Null: it is in the PDF only.
 */
function pdfOnline(
  mail: StampedMail,
  version: Version,
  group: CopyGroup,
  { answer, mailbox }: PdfPassed,
  writer: string,
  { settings }: Pick<LinePorts, 'settings'>,
): ReadOnline | null {
  if (answer.kind !== 'ready' || !answer.online || !mailbox) return null;
  const { servers, url, untilMs } = answer.online;
  const index = 2 * mail.groups.length + group.index; // Behind the copies and their files (link-files.ts).
  const { receivedAtMs: atMs } = mail.header.session;
  const name = itemOfMail(mail.header.spoolId, index);
  const record: MailboxRecord = {
    ...{ v: 1, mailbox: mailbox.name, publicKey: toBase64Url(mailbox.publicKey), lock: mailbox.lock },
    ...{ series: 1, changes: 1, isClosed: false, language: answer.partnerLanguage, ofPdf: true },
  };
  const header = {
    ...letterHeader(version, writer, atMs),
    ...(answer.reply && { answerAt: answer.reply.address }),
  };
  const item = { name, atMs, expiresAtMs: untilMs };
  const sealed = sealedLetter(version, header, { record, item }, settings.layout.scratch);
  return {
    letter: { index, ...sealed, mailbox: { ...sealed.mailbox, servers, announcement: null } },
    button: { address: `${url.replace(/\/+$/, '')}/pdf/${mailbox.name}/${name}`, untilMs, opensLetter: true },
  };
}
