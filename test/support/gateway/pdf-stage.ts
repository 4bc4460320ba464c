/** What the PDF scenarios share: Alice's messages, the resulting carriers and notices, rules and policy. */
import { type PdfPolicy, pdfPolicySchema } from '#domain/partners/pdf/pdf-policy.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { CapturedMail } from './mail-catcher.ts';
import type { Gateway } from './run-gateway.ts';
import { submit } from './submit.ts';

export const alice = 'alice@example.org';

export interface TestMessage {
  readonly to: readonly string[];
  readonly subject: string;
  readonly body?: string;
  /** Additional header fields, each ending in CRLF. */
  readonly headers?: string;
  readonly bcc?: readonly string[];
}

export interface PdfStage {
  publish(rules: RuleSet['rules']): Promise<void>;
  setPolicy(change: Partial<PdfPolicy>): Promise<void>;
  /** Returns its Message-ID, which its carriers keep and its notice quotes. */
  send(message: TestMessage): Promise<string>;
  waitForPdfMessage(recipient: string, id: string): Promise<CapturedMail>;
  waitForNotice(id: string): Promise<CapturedMail>;
  listNotices(id: string): CapturedMail[];
}

let messageCount = 0;

export function pdfStage(gateway: Gateway): PdfStage {
  const isNoticeAbout = (id: string) => (mail: CapturedMail) => mail.text.includes(`In-Reply-To: ${id}`);
  return {
    async publish(rules) {
      const version = async (): Promise<number> =>
        (await gateway.admin.query<{ version: number }>('policy.state')).version;
      const ruleSet: RuleSet = { version: 1, commands: {}, rules };
      await gateway.admin.mutate('policy.saveDraft', { book: ruleSet, version: await version() });
      await gateway.admin.mutate('policy.publish', { version: await version(), reason: 'test' });
    },
    async setPolicy(change) {
      const policy = pdfPolicySchema.parse({ singleSignIn: false, ...change });
      await gateway.admin.mutate('pdf.setPolicy', { policy, reason: 'test' });
    },
    async send({ to, subject, body = 'The secret text.', headers = '', bcc = [] }) {
      messageCount += 1;
      const id = `<letter-${messageCount}.${process.pid}@example.org>`;
      const mail =
        `From: Alice Example <${alice}>\r\nTo: ${to.join(', ')}\r\nSubject: ${subject}\r\nMessage-ID: ${id}\r\n` +
        `Date: Mon, 23 Nov 2026 10:00:00 +0000\r\n${headers}\r\n${body}\r\n`;
      await submit(gateway.insidePort, { from: alice, to: [...to, ...bcc], mail });
      return id;
    },
    waitForPdfMessage: (recipient, id) =>
      gateway.arrival(recipient, (m) => m.text.includes(`Message-ID: ${id}`)),
    waitForNotice: (id) => gateway.arrival(alice, isNoticeAbout(id)),
    listNotices: (id) =>
      gateway.delivered.filter((m) => m.recipients.includes(alice) && isNoticeAbout(id)(m)),
  };
}
