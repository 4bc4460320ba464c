/**
 * The one notice to a mail's sender: what each recipient got, as a rule asks for it, and what there is to say about PDFs, their
 * passwords above all.
 *
 * It goes to the author, who is inside, from the null sender. RFC 3834 §2: it never answers a program, a list or a bounce. Only a
 * password is told in any case: nobody else knows it.
 */

import { firstValue } from '#domain/formats/mime/header.ts';
import { withoutCommands } from '#domain/formats/mime/subject.ts';
import { buildNotice, mayBeAnswered, ownerOf, reportDomain } from '#domain/mail/notice.ts';
import { answerableFor, type OutgoingNotice, type ProtectedMail } from '#domain/mail/stages.ts';
import { wholeEncryptionOf } from '#domain/mail/whole-encryption.ts';
import { formatDay, formatSenderTime } from '#domain/partners/pdf/date-format.ts';
import {
  type NoticePassword,
  type RecipientOutcome,
  senderNotice,
} from '#domain/partners/pdf/sender-notice.ts';
import { type LinePorts, noticeId } from '../contracts/ports.ts';
import { type Fate, fatesIn } from '../contracts/report.ts';
import type { MailboxPassed, PdfPassed, StampedMail } from '../contracts/rewritten-mail.ts';
import { takeBackId } from '../plan/recall.ts';

type Unnoticed = Omit<ProtectedMail, 'notices'>;
type Passed = Pick<StampedMail, 'passwords' | 'mailboxes'>;

export async function senderNotices(
  mail: Unnoticed,
  passed: Passed,
  commandWords: ReadonlySet<string>,
  ports: LinePorts,
): Promise<OutgoingNotice[]> {
  const sender = answerableFor(mail);
  if (sender === null) return [];
  const worthTelling =
    [...passed.passwords.values()].some(
      ({ answer }) => answer.kind === 'waits' || answer.isNew || answer.stated !== null,
    ) || [...passed.mailboxes.values()].some(({ answer }) => answer.kind === 'waits' || answer.isNew);
  const { pdfWaited = false } = mail.header;
  const wentOn = pdfWaited && mail.outgoing.length > 0;
  const acknowledges = isAcknowledged(mail);
  if (!worthTelling && !wentOn && !acknowledges) return [];
  const takeBack = await takeBackId(mail.header.spoolId, sender, mail.outgoing, ports);
  const notice = noticeTo(sender, mail, passed, commandWords, takeBack, ports);
  return [acknowledges ? { ...notice, tells: ['acknowledge'] } : notice];
}

/** Once; a mail that has waited is told of again when it goes on, since its sender believes that it does not. */
function isAcknowledged({ header, facts, entity, plans, outgoing }: Unnoticed): boolean {
  const { sender, recipients } = header.envelope;
  if (facts.author === null || !mayBeAnswered(sender, entity.header)) return false;
  if (recipients.every(({ notify }) => notify?.includes('NEVER'))) return false;
  if (header.told?.includes('acknowledge')) return outgoing.length > 0;
  return plans.some(({ asks }) => asks?.acknowledge);
}

function noticeTo(
  sender: string,
  mail: Unnoticed,
  passed: Passed,
  commandWords: ReadonlySet<string>,
  /** Its Message-ID, where an answer to it takes letters back. */
  takeBack: string | null,
  ports: LinePorts,
): OutgoingNotice {
  const answers = [...passed.passwords.values()].map(({ answer }) => answer);
  const language = answers[0]?.senderLanguage ?? mail.senderLanguage ?? 'en';
  // Not the notice that told that it waits: that one may still be on its way.
  const { envelope, pdfWaited, told } = mail.header;
  const whose = (pdfWaited ?? told) ? ` ${envelope.recipients.map(({ address }) => address).join(' ')}` : '';
  const key = `pdf-notice${whose}`;
  const date = firstValue(mail.entity.header, 'date') ?? '';
  const fateOf = fatesIn(mail);
  const { fromName, subject, text } = senderNotice({
    language,
    subject: mail.plans.some(({ asks }) => asks?.hidesSubject)
      ? ''
      : withoutCommands(mail.facts.subject, commandWords),
    writtenAt: formatSenderTime(date, language) ?? formatDay(mail.header.session.receivedAtMs, language),
    recipients: mail.plans.map(({ recipient }) => ({
      address: recipient,
      outcome: outcomeOf(recipient, fateOf(recipient), mail, passed),
    })),
    own: mail.senderNotices?.[language].acknowledge,
    canRecall: takeBack !== null,
    stated: answers.find(({ stated }) => stated !== null)?.stated ?? null,
  });
  const pieces = buildNotice({
    from: `MAILER-DAEMON@${reportDomain(sender, ports.settings.hostname, ownerOf(sender, mail.domainOwners))}`,
    fromName,
    to: sender,
    subject,
    text,
    nowMs: Date.now(),
    messageId: takeBack ?? noticeId(mail, key, sender, ports),
    kind: 'auto-replied',
    original: mail.entity.header,
  });
  return { key, kind: 'notice', sender: null, to: sender, zone: 'inside', pieces };
}

/** What one recipient got: the copy that goes there, else the last one that went elsewhere. */
function outcomeOf(
  recipient: string,
  { held, returned, copies }: Fate,
  mail: Unnoticed,
  { passwords, mailboxes }: Passed,
): RecipientOutcome {
  const mailbox = mailboxes.get(recipient);
  const pdf = passwords.get(recipient);
  const waits = [mailbox, pdf].find((asked) => asked?.answer.kind === 'waits')?.answer;
  if (waits?.kind === 'waits') {
    const { why, untilMs } = waits;
    return why === 'registration' ? { kind: 'registration', until: untilMs } : { kind: 'waiting' };
  }
  if (held) return { kind: 'held' };
  if (returned) return { kind: 'returned' };
  const last = copies.find(({ copy }) => copy.deliverTo === recipient) ?? copies.at(-1);
  if (!last) return { kind: 'deleted' };
  const files = last.copy.linksFiles && mailbox ? { files: mailboxPassword(mailbox) } : {};
  return { ...howItLeft(last, mail, pdf, mailbox), ...files };
}

function howItLeft(
  last: Unnoticed['outgoing'][number],
  mail: Unnoticed,
  pdf: PdfPassed | undefined,
  mailbox: MailboxPassed | undefined,
): RecipientOutcome {
  const { encrypt, sign } = last.copy.protection;
  if (encrypt === 'pdf' && pdf) return { kind: 'pdf', password: passwordOf(pdf) };
  if (encrypt === 'webmail' && mailbox) return { kind: 'webmail', password: mailboxPassword(mailbox) };
  if (last.zone === 'inside') return { kind: 'inside' };
  const kind = encrypt === 'smime' || encrypt === 'openpgp' ? encrypt : byItself(mail);
  return { kind, isSigned: sign !== null || mail.facts.isSigned };
}

function passwordOf({ answer, password }: PdfPassed): NoticePassword {
  if (answer.kind !== 'ready' || answer.origin === 'chosen') return { kind: 'chosen' };
  if (password === null || !answer.isNew) return { kind: 'known' };
  if (answer.origin === 'stated') return { kind: 'stated' };
  if (answer.delivery === 'messenger') return { kind: 'messenger' };
  return { kind: 'told', text: password, isRenewed: answer.version > 1 }; // A pair begins with its first password.
}

function mailboxPassword({ answer, password }: MailboxPassed): NoticePassword {
  if (answer.kind !== 'ready' || answer.isChosen) return { kind: 'chosen' };
  if (!answer.isNew) return { kind: 'given' };
  if (password === null) return { kind: 'messenger' };
  return { kind: 'told', text: password, isRenewed: answer.isRenewed };
}

/** What the author's own program encrypted is not encrypted again. */
const byItself = ({ octets, entity }: Unnoticed): 'smime' | 'openpgp' | 'clear' =>
  wholeEncryptionOf(octets, entity) ?? 'clear';
