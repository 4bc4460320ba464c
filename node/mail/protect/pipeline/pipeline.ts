/**
 * The mail line of `protect`: the one file that knows the order of the stages.
 *
 *   parse → classify → open → plan → stamp → protect → relay
 *
 * Every exit is a value: mails go on, are returned, or are held. An exception is a bug (or a missing process, by its
 * `code`), and the mail stays spooled.
 */

import { firstValue } from '#domain/formats/mime/header.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type {
  ClassifiedMail,
  OpenedMail,
  ParsedMail,
  PlannedMail,
  ReceivedMail,
} from '#domain/mail/stages.ts';
import { NO_PROTECTION, type Verdict } from '#domain/mail/verdict.ts';
import { pdfCommandWords } from '#domain/partners/pdf/subject-commands.ts';
import type { CompiledRuleBook } from '#domain/policy/compile.ts';
import type { CheckedMail } from '#domain/policy/mail-authentication.ts';
import { readDone } from '#node/cluster/shadow/done-recipients.ts';
import {
  finishing,
  knownSigning,
  type MailAuthentication,
  mailAuthentication,
} from '#node/mail/dkim/mail-authentication.ts';
import { keepTlsReport } from '#node/mail/protect/tls-received/store-report.ts';
import { keysClient, pdfKeysClient } from '#node/pki/keys/client.ts';
import { fetchClient } from '#node/platform/fetch/client.ts';
import { queueWriter } from '#node/storage/queue/queue-writer.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { classify, keysToFind } from './classify/classify.ts';
import { findKeys } from './classify/find-keys.ts';
import { knownRuleBooks } from './classify/rule-set-cache.ts';
import type { LeavingQueue, LinePorts, LineSettings, MakePdf, SpooledJob } from './contracts/ports.ts';
import type { MailReport, RecipientReport } from './contracts/report.ts';
import {
  type Ask,
  type AskFacts,
  type FactsAnswer,
  type Known,
  type PolicySnapshot,
  ruleBookOf,
} from './contracts/requests.ts';
import { openMail } from './decrypt/decrypt.ts';
import { relayMail } from './enqueue/enqueue.ts';
import { sendBackMail } from './enqueue/manual-bounce.ts';
import { passUnchanged } from './enqueue/pass-through.ts';
import { holdMail } from './enqueue/quarantine.ts';
import { parseMail } from './parse/parse.ts';
import { answerChallenge } from './plan/acme-challenge.ts';
import { keepQuarantined, openRecipients } from './plan/adopted-message.ts';
import { decideMail, planMail } from './plan/decide.ts';
import { bounceAmbiguousReset } from './plan/password-reset.ts';
import { waitForLookups, waitForPeople, withFailedLookups } from './plan/pending-lookups.ts';
import { makeKeys } from './plan/provision-keys.ts';
import { answerTakeBack } from './plan/recall.ts';
import { protectMail } from './protect/protect.ts';
import { askMailboxes, askPdfPasswords } from './rewrite/passwords.ts';
import { type StampPolicy, stampMail } from './rewrite/rewrite.ts';
import { spoolBoxes } from './spool-key-cache.ts';

const NOTHING: ReadonlySet<string> = new Set();

/** How the line is through with a mail. */
export interface LineEnd {
  readonly report: MailReport;
  /** What the decision saw (node/mail/protect/pipeline/plan/decide.ts); null: it is not recorded. */
  readonly record: string | null;
}

export interface Line {
  run(job: SpooledJob): Promise<LineEnd>;
}

export function openLine(settings: LineSettings, ask: Ask, makePdf: MakePdf): Line {
  const keys = keysClient(settings.layout);
  const openBox = spoolBoxes(keys);
  const pdfKeys = pdfKeysClient(settings.layout);
  const authentication = mailAuthentication({
    signing: knownSigning((version) => ask('mailSigning', { version })),
    keys,
    fetch: fetchClient(settings.layout),
    hostname: settings.hostname,
    scratch: settings.layout.scratch,
    hidesInternalHosts: settings.hidesInternalHosts,
  });
  let queue: LeavingQueue | null = null; // Made at the first mail: `send` may still be making the queue's key.
  const askFacts = knownRuleBooks(ask);

  return {
    async run(job) {
      queue ??= finishing(queueWriter(settings.layout), authentication);
      const done = readDone(settings.layout, job.spoolId);
      const ports: LinePorts = { settings, ask, keys, pdfKeys, makePdf, queue, left: done?.left ?? NOTHING };
      const file = await openSealedFile<SpoolHeader>(job.path, openBox);
      try {
        const { octets } = file;
        const { open: header, bounced } = done
          ? openRecipients(file.header, done)
          : { open: file.header, bounced: null };
        const { zone } = header.session;
        const back = bounced && (await sendBackMail({ header: bounced, octets }, { text: '' }, ports));
        if (back && header.envelope.recipients.length === 0)
          return { report: { ...back, zone }, record: null };
        const mail = { header, octets };
        const { report, record } = header.sendBack
          ? { report: await sendBackMail(mail, header.sendBack, ports), record: null }
          : await runStages(mail, job.again ?? false, ports, { askFacts, check: authentication.check });
        return { report: { ...withBounced(report, back), zone }, record };
      } finally {
        file.close();
      }
    },
  };
}

function withBounced(report: MailReport, back: MailReport | null): MailReport {
  if (back === null || back.recipients.length === 0) return report;
  const reports = [...(report.reports ?? []), ...(back.reports ?? [])];
  return { ...report, recipients: [...report.recipients, ...back.recipients], reports };
}

interface Asking extends Pick<MailAuthentication, 'check'> {
  readonly askFacts: AskFacts<PolicySnapshot>;
}

async function runStages(
  mail: ReceivedMail,
  again: boolean,
  ports: LinePorts,
  { askFacts, check }: Asking,
): Promise<LineEnd> {
  const watch = stopwatch();
  const parsed = parseMail(mail);
  watch.mark('parse');
  if (parsed.kind === 'failed') {
    const reason = `${parsed.name}: ${parsed.detail}`;
    return { report: await holdWhole(mail, ports, reason, watch), record: null };
  }
  const found = await classifyWithKeys(parsed.mail, ports, askFacts);
  const { facts, policy } = found;
  const unchanged = mail.header.session.cloud ? await passUnchanged(found.mail, facts, ports) : null;
  if (unchanged) return { report: unchanged, record: null };
  const classified = withResults(found.mail, await check(mail));
  keepTlsReport(classified, ports.settings.layout, Date.now());
  const bookOf = (recipient: string): CompiledRuleBook => found.policyOf(recipient).book;
  watch.mark('classify');
  const own = withRecipientsOf(mail.header, facts);
  const opened: OpenedMail = await openMail(classified, own, (recipient) => bookOf(recipient).book, ports);
  watch.mark('open');
  const decided = decideMail(opened, found, ports.settings.recordsDecisions);
  const current = keepQuarantined(decided.plans, ports.left);
  waitForPeople(current, mail.header.session.receivedAtMs, Date.now());
  const waitedMs = Date.now() - (mail.header.releasedAtMs ?? mail.header.session.receivedAtMs);
  const due = waitForLookups(current, waitedMs, ports.settings.lookups?.waitMs ?? 0);
  const { plans: left, notices } = await answerChallenge(opened, due, ports);
  const plans = bounceAmbiguousReset(opened, await answerTakeBack(opened, left, ports), facts);
  const planned: PlannedMail = { ...opened, plans: await makeKeys(plans, mail.header.session.zone, ports) };
  watch.mark('plan');
  const stampPolicy = stampPolicyOf(found);
  const commands = allCommands(policy, facts);
  const passwords = await askPdfPasswords(planned, facts, commands, ports);
  const mailboxes = await askMailboxes(planned, facts, ports);
  const stamped = await stampMail(planned, { passwords, mailboxes }, facts, stampPolicy, ports);
  watch.mark('stamp');
  const done = await protectMail(stamped, facts, commands, ports);
  watch.mark('protect');
  const queued = await relayMail({ ...done, notices: [...done.notices, ...notices] }, again, ports);
  watch.mark('relay');
  const { spoolId } = mail.header;
  const messageId = firstValue(classified.entity.header, 'message-id');
  const report: MailReport = {
    spoolId,
    messageId: messageId ?? '',
    sender: mail.header.envelope.sender,
    sizeBytes: mail.octets.sizeBytes,
    position: facts.position,
    ruleBookPosition: policy.position,
    verdict: worstVerdict(opened),
    ...(classified.checked && { checks: classified.checked.words }),
    recipients: queued.recipients.map((r) => ({ ...r, ruleBook: ruleBookOf(facts, r.recipient) })),
    ...(queued.reports.length > 0 ? { reports: queued.reports } : {}),
    stages: watch.stages,
  };
  return { report, record: decided.record };
}

/** What the rules know of it, too. */
const withResults = (mail: ClassifiedMail, checked: CheckedMail | null): ClassifiedMail =>
  checked ? { ...mail, checked, facts: { ...mail.facts, authentication: checked.words } } : mail;

/** With those about passwords. */
const allCommands = (
  { commands }: PolicySnapshot,
  { pdfPolicy, webmailReset }: FactsAnswer,
): ReadonlySet<string> =>
  new Set([
    ...commands,
    ...pdfCommandWords(pdfPolicy.commands),
    ...(webmailReset === undefined ? [] : [webmailReset]),
  ]);

const stampPolicyOf = ({ facts, policy, policyOf }: Known<PolicySnapshot>): StampPolicy => ({
  commands: (recipient) => allCommands(policyOf(recipient), facts),
  autocrypt: policy.book.book.autocrypt ?? true,
  detachKeys: (recipient) => policyOf(recipient).book.book.detachKeys ?? false,
  unpackWinmail: (recipient) => policyOf(recipient).book.book.unpackWinmail,
});

/** Nothing is opened with the keys of people whom only a rule names. */
function withRecipientsOf({ envelope }: SpoolHeader, facts: FactsAnswer): FactsAnswer {
  const own = new Set(envelope.recipients.map(({ address }) => address));
  return { ...facts, recipients: facts.recipients.filter(({ address }) => own.has(address)) };
}

/** Keys that a rule asks for and that nobody here knows are looked for first. */
async function classifyWithKeys(
  parsed: ParsedMail,
  { ask, settings }: LinePorts,
  askFacts: AskFacts<PolicySnapshot>,
): ReturnType<typeof classify<PolicySnapshot>> {
  const askPeople = (addresses: readonly string[]): Promise<null> => ask('people', { addresses });
  const first = await classify(parsed, askFacts, askPeople);
  const bookOf = (recipient: string): CompiledRuleBook => first.policyOf(recipient).book;
  // Before it is opened, and keys are looked for: while a directory is silent, many may wait.
  if (isInDoubt(first.mail))
    waitForPeople(planMail(first.mail, bookOf), parsed.header.session.receivedAtMs, Date.now());
  const wanted = keysToFind(first.mail, bookOf);
  const messageId = firstValue(parsed.entity.header, 'message-id');
  const name = { spoolId: parsed.header.spoolId, messageId };
  const { mayHaveChanged, failed } = await findKeys(wanted, name, Date.now(), ask);
  const known = mayHaveChanged ? await classify(parsed, askFacts, askPeople) : first;
  const allowsUnencrypted = settings.lookups?.onFailure === 'follow-rule';
  return { ...known, mail: withFailedLookups(known.mail, failed, allowsUnencrypted) };
}

const isInDoubt = ({ facts, recipientFacts }: ClassifiedMail): boolean =>
  facts.senderPerson?.unknown !== undefined ||
  [...recipientFacts.values()].some(({ person }) => person?.unknown !== undefined);

/** A mail whose structure cannot be read is not passed on unread: a person decides. */
async function holdWhole(
  mail: ReceivedMail,
  ports: LinePorts,
  reason: string,
  watch: Stopwatch,
): Promise<MailReport> {
  const { envelope, spoolId } = mail.header;
  await holdMail(ports.settings.layout, mail.header, mail.octets, envelope.recipients, {
    reason,
    waitsFor: [],
  });
  watch.mark('relay');
  const recipients = envelope.recipients.map(
    (r): RecipientReport => ({
      recipient: r.address,
      rule: null,
      reasons: [reason],
      end: 'hold',
      why: reason,
      copies: [],
    }),
  );
  return {
    spoolId,
    messageId: '',
    sender: envelope.sender,
    sizeBytes: mail.octets.sizeBytes,
    position: '',
    ruleBookPosition: '',
    verdict: NO_PROTECTION,
    recipients,
    stages: watch.stages,
  };
}

/** For the trace: one verdict for the mail, the least good of its versions. */
function worstVerdict(mail: OpenedMail): Verdict {
  const verdicts = [...mail.versions.values()].map((v) => v.verdict);
  const rank = (v: Verdict): number =>
    (v.encryption === 'not-opened' ? 2 : 0) + (v.signature === 'not-verified' ? 1 : 0);
  return verdicts.reduce((worst, v) => (rank(v) > rank(worst) ? v : worst), verdicts[0] ?? NO_PROTECTION);
}

interface Stopwatch {
  readonly stages: { stage: string; us: number }[];
  mark(stage: string): void;
}

function stopwatch(): Stopwatch {
  const stages: { stage: string; us: number }[] = [];
  let last = performance.now();
  return {
    stages,
    mark(stage) {
      const now = performance.now();
      stages.push({ stage, us: Math.round((now - last) * 1000) });
      last = now;
    },
  };
}
