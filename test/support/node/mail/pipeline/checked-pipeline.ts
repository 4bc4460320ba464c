/** The stages from `parse` to `enqueue` for the known users, in steps, so that a test can interfere between them. */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { DecryptedMail, PlannedMail } from '#domain/mail/stages.ts';
import { buildLetterhead } from '#domain/partners/pdf/template-letterhead.ts';
import { EMPTY_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import type { CheckedMail } from '#node/mail/pipeline/contracts/checked-mail.ts';
import type { FactsRequest, PolicyContext, PolicySnapshot } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { decryptMessage } from '#node/mail/pipeline/decrypt/decrypt.ts';
import { enqueueMessage } from '#node/mail/pipeline/enqueue/enqueue.ts';
import { parseMail } from '#node/mail/pipeline/parse/parse.ts';
import { planWithFloors } from '#node/mail/pipeline/plan/decide.ts';
import { protectMessage } from '#node/mail/pipeline/protect/protect.ts';
import { rewriteMessage } from '#node/mail/pipeline/rewrite/rewrite.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { listQuarantineEntries } from '#node/storage/spool/quarantine-folder.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { CERTIFICATE, factsAbout } from './known-users.ts';

export const ALICE = 'alice@example.org';
export const SUBJECT = 'Results of the biopsy of 12 March';
export const SECRET = 'the price is 4711';

export interface Scenario {
  readonly to: readonly string[];
  /** Those of the only rule. */
  readonly passes: readonly object[];
  readonly when?: object;
  readonly ruleSet?: object;
  readonly text?: string;
  readonly sender?: string | null;
  readonly facts?: Partial<MailFacts>;
  /** Applies to the first recipient. */
  readonly recipient?: Partial<RecipientFacts>;
}

export interface Decided {
  readonly mail: PlannedMail;
  readonly context: PolicyContext<PolicySnapshot>;
}

const COMMON_ACCESS = {
  kind: 'ready',
  senderLanguage: 'en',
  partnerLanguage: 'en',
  delivery: 'sender',
  isNew: false,
};
const MAILBOX = {
  ...COMMON_ACCESS,
  servers: ['dmz', 'second'],
  hasOwnPassword: true,
  sharedBy: null,
  url: 'https://mail.example.org/',
  keepDays: 90,
  announceAtMs: null,
  record: {
    v: 1,
    mailbox: '0'.repeat(32),
    publicKey: Buffer.from(newBoxKey().publicKey).toString('base64url'),
  },
};
const RESPONSES: Readonly<Record<string, unknown>> = {
  letterhead: buildLetterhead(EMPTY_TEMPLATE, undefined, 'example.org', 'en'),
  signingKeys: {
    smime: { keyId: 'k', certificate: CERTIFICATE, chain: [], encryptionCertificate: null },
    openpgp: null,
  },
  keysToSend: { certificates: [CERTIFICATE], openPgp: [] },
  markConversation: { hasOtherGateways: false },
  takeAlertQuota: { kind: 'send' },
  mailbox: MAILBOX,
  pdfPassword: { ...COMMON_ACCESS, template: EMPTY_TEMPLATE, reply: null, subjectPasswordProblem: null },
};

export class CheckedPipeline {
  readonly #folder = mkdtempSync(join(tmpdir(), 'checked-pipeline-'));
  readonly #queued: OutgoingCopy[] = [];
  readonly ports: PipelinePorts;
  /** The number of PDFs whose generation has begun. */
  startedPdfs = 0;

  constructor() {
    const layout = dataLayout(this.#folder);
    mkdirSync(dirname(layout.spoolPublicKey), { recursive: true });
    mkdirSync(layout.scratch, { recursive: true });
    writeFileSync(layout.spoolPublicKey, newBoxKey().publicKey);
    this.ports = {
      settings: { layout, hostname: 'gw.example.org', upstreamGatewayListeners: [] },
      callMain: async (name: string) => RESPONSES[name],
      keys: { sign: async () => Buffer.alloc(64, 1), mac: async () => Buffer.alloc(32, 1) },
      pdfKeys: { pdfPassword: async () => 'password' },
      makePdf: async () => ({ chunks: this.#generatePdf(), fallbackReason: null }),
      queue: { write: async (copies: readonly OutgoingCopy[]) => void this.#queued.push(...copies) },
      progressEntries: new Set(),
    } as unknown as PipelinePorts;
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async decide(scenario: Scenario): Promise<Decided> {
    const { to, passes, when = { always: true }, sender = ALICE } = scenario;
    const read = parseRuleSet({
      version: 1,
      ...scenario.ruleSet,
      rules: [{ name: 'only', when, passes }],
    });
    assert.ok('ruleSet' in read, JSON.stringify(read));
    const policy = {
      ruleSet: compileRuleSet(read.ruleSet),
      commands: new Set(),
    } as unknown as PolicySnapshot;
    const header = {
      v: 1,
      spoolId: 'gateway-1.1.0123456789ABCDEFGHJKMNPQRS',
      envelope: { sender, recipients: to.map((address) => ({ address })), requireTls: false, dsn: {} },
      session: { zone: 'inside', listener: 'inside', receivedAtMs: 0, tls: null },
    } as unknown as SpoolHeader;
    const text = scenario.text ?? `From: ${ALICE}\nTo: ${to.join(', ')}\nSubject: ${SUBJECT}\n\n${SECRET}\n`;
    const parsed = parseMail({ header, octets: toOctets(Buffer.from(text.replaceAll('\n', '\r\n'))) });
    assert.ok(parsed.kind === 'continue');
    const { mail, ...context } = await classify(
      parsed.value,
      async (request) => ({ facts: factsAbout(request as FactsRequest), policy, getPolicy: () => policy }),
      () => assert.fail('there is no directory'),
    );
    const decrypted = withFacts(
      await decryptMessage(mail, context.facts, () => read.ruleSet, this.ports),
      scenario,
    );
    return { mail: { ...decrypted, ...planWithFloors(decrypted, () => policy.ruleSet) }, context };
  }

  rewrite({ mail, context }: Decided): Promise<RewrittenMail> {
    return rewriteMessage(mail, context, this.ports);
  }

  async protect(decided: Decided, rewritten?: RewrittenMail): Promise<CheckedMail> {
    const message = rewritten ?? (await this.rewrite(decided));
    return protectMessage(message, decided.context.facts, new Set(), this.ports);
  }

  /** Returns the result of the stage, and what is in the queue and the quarantine afterwards. */
  async enqueue(mail: CheckedMail) {
    const result = await enqueueMessage(mail, false, this.ports);
    const queued = this.#queued.splice(0).map(({ header, chunks }) => ({
      header,
      to: header.envelope.recipients.map(({ address }) => address),
      text: Buffer.from(concatChunks(chunks)).toString().replaceAll('=\r\n', ''),
    }));
    const quarantine = listQuarantineEntries(this.ports.settings.layout).map(({ metadata }) => metadata!);
    return { result, queued, quarantine };
  }

  *#generatePdf(): Generator<Uint8Array> {
    this.startedPdfs += 1;
    yield Buffer.from('%PDF-');
  }
}

function withFacts(mail: DecryptedMail, { to: [first = ''], facts, recipient }: Scenario): DecryptedMail {
  const recipientFacts = new Map(mail.recipientFacts);
  recipientFacts.set(first, { ...recipientFacts.get(first)!, ...recipient });
  return { ...mail, facts: { ...mail.facts, ...facts }, recipientFacts };
}
