/** A gateway with the test's own DNS server, and rules that either sign messages or leave them unchanged. */
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { DkimKeysRow } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { addOurDomain } from './our-domain.ts';
import { type Gateway, runGateway } from './run-gateway.ts';
import { submit } from './submit.ts';
import { until } from './until.ts';
import { type Resolver, startResolver } from './validating-resolver.ts';

export const DOMAIN = 'example.org';
const SIGNING_MS = 20_000;

export interface DkimStage {
  readonly gateway: Gateway;
  readonly resolver: Resolver;
  publish(keys: DkimKeysRow): void;
  /** Creates keys for the domain, publishes them, and waits until they sign. */
  signWithNewKeys(): Promise<DkimKeysRow>;
  /** Sends from Alice to an external recipient, and returns the message as it arrived. */
  sendOutgoing(mail: OutgoingMail): Promise<string>;
  remove(): Promise<void>;
}

export interface OutgoingMail {
  readonly id: string;
  readonly subject?: string;
  readonly from?: string;
  readonly sender?: string;
  /** More header fields. */
  readonly fields?: readonly string[];
  readonly text?: string;
}

export async function publishRules(gateway: Gateway, rules: RuleSet['rules']): Promise<void> {
  const version = async (): Promise<number> =>
    (await gateway.admin.query<{ version: number }>('policy.state')).version;
  const ruleSet = { version: 1, commands: {}, rules };
  await gateway.admin.mutate('policy.saveDraft', { book: ruleSet, version: await version() });
  await gateway.admin.mutate('policy.publish', { version: await version(), reason: 'test' });
}

export const RULES: RuleSet['rules'] = [
  { name: 'back', when: { subjectContains: 'go back' }, passes: [{ actions: [{ do: 'backToSender' }] }] },
  { name: 'alone', when: { subjectContains: 'as it is' }, passes: [{ actions: [{ do: 'nothing' }] }] },
  {
    name: 'doubtful',
    when: { all: [{ direction: 'incoming' }, { dmarc: 'fail' }] },
    passes: [{ actions: [{ do: 'decrypt' }, { do: 'addHeader', name: 'X-Doubtful', value: 'yes' }] }],
  },
  {
    name: 'incoming',
    when: { direction: 'incoming' },
    passes: [{ actions: [{ do: 'decrypt' }, { do: 'verify', tagSubject: false }] }],
  },
  { name: 'others', when: { always: true }, passes: [{ actions: [{ do: 'sign', form: 'clear' }] }] },
];

/** `settings` are as for `runGateway`. */
export async function dkimStage(settings: Record<string, object | string> = {}): Promise<DkimStage> {
  // Whole top-level domains, so that no other server is queried for missing names.
  const resolver = await startResolver(
    ['org', 'example'].map((zone) => ({ zone, signed: false, records: [] })),
  );
  const gateway = await runGateway({ fetch: { resolver: resolver.server }, ...settings }).catch(
    async (error: Error) => {
      await resolver.stop();
      throw error;
    },
  );
  await addOurDomain(gateway, DOMAIN);
  await publishRules(gateway, RULES);
  const stage: DkimStage = {
    gateway,
    resolver,
    publish({ records }) {
      for (const { zoneLine } of records) resolver.add(zoneLine);
    },
    async signWithNewKeys() {
      const keys = await gateway.admin.mutate<DkimKeysRow>('dkim.make', { domain: DOMAIN, reason: 'test' });
      stage.publish(keys);
      await gateway.admin.mutate('dkim.use', { domain: DOMAIN, name: keys.name, reason: 'test' });
      let count = 0;
      await until(
        async () => {
          count += 1;
          const mail = await stage.sendOutgoing({ id: `${keys.name}.${count}`, subject: 'as it is' });
          return selectorsIn(mail).includes(keys.name);
        },
        SIGNING_MS,
        () => gateway.output(),
      );
      return keys;
    },
    async sendOutgoing({
      id,
      subject = id,
      from = 'Alice <alice@example.org>',
      sender,
      fields = [],
      text = 'Hello.',
    }) {
      const to = `${id}@partner.example`;
      const lines = [
        `From: ${from}`,
        `To: <${to}>`,
        `Subject: ${subject}`,
        'Date: Mon, 23 Nov 2026 10:00:00 +0000',
        `Message-ID: <${id}@example.org>`,
        ...fields,
        '',
        text,
      ];
      const mail = Buffer.from(`${lines.join('\r\n')}\r\n`);
      await submit(gateway.insidePort, { from: sender ?? 'alice@example.org', to: [to], mail });
      return (await gateway.arrival(to)).text;
    },
    async remove() {
      await gateway.remove();
      await resolver.stop();
    },
  };
  return stage;
}

/** The selectors of its DKIM signatures, from the top. */
export const selectorsIn = (mail: string): string[] =>
  [...mail.matchAll(/^DKIM-Signature: [^\r]*\r\n\ts=([^;]+);/gm)].map(([, name = '']) => name);
