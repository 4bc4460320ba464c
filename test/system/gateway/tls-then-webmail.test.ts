/**
 * A content rule that prefers verified TLS to webmail, for domains with MTA-STS or an approved route. The policies
 * are in the gateway's cache, because a policy server would need port 443.
 */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { Replay } from '#node/admin/features/policy/decisions/replay-message.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import {
  alice,
  extractMessageLink,
  extractWebmailPassword,
  messagePath,
  type WebmailStage,
  webmailStage,
} from '#test/support/gateway/webmail-stage.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { dnsRecord } from '#test/support/node/mail/send/dns-records.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

const IBAN = 'DE89370400440532013000';
const WAIT_MS = 60_000;
const NAMES = ['valid', 'broken'] as const;
const getDomain = (name: string): string => `${name}.sts.example`;

let ca: TestCa;
let resolver: Resolver;
let stage: WebmailStage;
let hops: Record<(typeof NAMES)[number] | 'approved', NextHop>;

before(async () => {
  ca = testCa();
  hops = {
    valid: await nextHop({ tls: ca.server('DNS:mx.valid.sts.example') }),
    approved: await nextHop({ tls: ca.server('DNS:other.example') }),
    broken: await nextHop({ tls: ca.server('DNS:other.example') }),
  };
  const records = NAMES.flatMap((name) => [
    dnsRecord(name, 'MX', { preference: 1, exchange: `mx.${getDomain(name)}` }),
    dnsRecord(`mx.${name}`, 'A', '127.0.0.1'),
    dnsRecord(`_mta-sts.${name}`, 'TXT', 'v=STSv1; id=1;'),
  ]);
  resolver = await startResolver([{ zone: 'sts.example', signed: false, records }]);
  const routes = NAMES.map((name) => ({
    domain: getDomain(name),
    host: `mx:${getDomain(name)}`,
    port: hops[name].port,
  }));
  const approved = {
    domain: getDomain('approved'),
    host: '127.0.0.1',
    port: hops.approved.port,
    tlsMethod: true,
  };
  const policy = { id: '1', mode: 'enforce', maxAgeS: 604_800, fetchedAtMs: Date.now() };
  const policies = NAMES.map(getDomain).map((domain) => [domain, { ...policy, mx: [`mx.${domain}`] }]);
  stage = await webmailStage(
    { send: { resolver: resolver.server, tlsCaFile: ca.caFile, routes: [...routes, approved] } },
    (root) => {
      const { queueState } = dataLayout(root);
      mkdirSync(queueState, { recursive: true, mode: 0o700 });
      writeFileSync(join(queueState, 'mta-sts.json'), JSON.stringify(Object.fromEntries(policies)));
    },
  );
  await stage.publish([
    {
      name: 'Accounts',
      when: { content: { detectors: ['iban'], unreadable: 'match' } },
      passes: [
        { actions: [{ do: 'encrypt', methods: ['smime', 'openpgp', 'tls', 'webmail'], otherwise: 'hold' }] },
      ],
    },
    { name: 'Rest', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ] as RuleSet['rules']);
});
after(async () => {
  await stage?.gateway.remove();
  await Promise.all([resolver?.stop(), ...Object.values(hops ?? {}).map((hop) => hop.close())]);
  ca.remove();
});

/** Returns what the domain's server has received, once the trace has this line and the decision replays identically. */
async function sendTo(
  name: keyof typeof hops,
  line: RegExp,
  meanwhile?: () => Promise<void>,
): Promise<string> {
  const { gateway } = stage;
  const to = `bob@${getDomain(name)}`;
  const mail = `From: ${alice}\r\nTo: ${to}\r\nSubject: Refund\r\n\r\nPay to ${IBAN}.\r\n`;
  await submit(gateway.insidePort, { from: alice, to: [to], mail });
  await meanwhile?.();
  await until(() => hops[name].mails.length > 0, WAIT_MS, gateway.output);
  let trace = '';
  let replay: Replay | undefined;
  const isRecorded = async (): Promise<boolean> => {
    const { rows } = await gateway.admin.query<{ rows: { spoolId: string }[] }>('mails.list', { search: to });
    if (!rows[0]) return false;
    trace = (await cli('--config', gateway.settingsFile)('trace', rows[0].spoolId)).out;
    if (!line.test(trace)) return false;
    replay = await gateway.admin.mutate<Replay>('decisions.replay', { spoolId: rows[0].spoolId });
    return replay.missing.length === 0;
  };
  await until(isRecorded, WAIT_MS, () => trace);
  assert.deepEqual(
    replay?.recipients.map(({ rule, differences }) => ({ rule, differences })),
    [{ rule: 'Accounts', differences: [] }],
  );
  assert.equal(hops[name].mails.length, 1);
  return hops[name].mails[0]!.raw.toString();
}

it('sends the message itself to a server that the policy verifies', async () => {
  assert.ok((await sendTo('valid', /Delivered over verified TLS.*MTA-STS/s)).includes(IBAN));
});

it('puts the message in webmail if the certificate is invalid, and sends the link only once it is valid', async () => {
  const run = cli('--config', stage.gateway.settingsFile);
  const text = await sendTo('broken', /verified TLS failed.*webmail/s, async () => {
    const isDeferred = () =>
      listQueue(stage.gateway.layout).deferred.some(
        ({ isBoundToTls, lastAnswer }) => !isBoundToTls && lastAnswer.includes('MTA-STS'),
      );
    await until(isDeferred, WAIT_MS, stage.gateway.output);
    assert.equal(hops.broken.mails.length, 0);
    hops.broken.script = { tls: ca.server('DNS:mx.broken.sts.example') };
    await expectSuccess(run('queue', 'retry', '--domain', getDomain('broken'), '--reason', 'test'));
  });
  assert.ok(!text.includes(IBAN));
  const password = extractWebmailPassword(
    await stage.gateway.arrival(alice, (notice) => /bob@broken.*Password: /s.test(notice.text)),
  );
  const visitor = stage.visitor();
  await visitor.signIn('bob@broken.sts.example', password);
  const ownPassword = 'green piano over seven hills';
  await visitor.post('/password', {
    token: await visitor.token('/password'),
    password: ownPassword,
    again: ownPassword,
  });
  assert.match(
    await (await visitor.get(await messagePath(visitor, extractMessageLink({ text })))).text(),
    /Refund/,
  );
});

it('verifies the certificate on an approved route, also for the notification', async () => {
  const text = await sendTo('approved', /verified TLS failed.*webmail/s, async () => {
    const isDeferred = () =>
      listQueue(stage.gateway.layout).deferred.some(
        ({ isBoundToTls, lastAnswer }) => !isBoundToTls && /certificate/i.test(lastAnswer),
      );
    await until(isDeferred, WAIT_MS, stage.gateway.output);
    assert.equal(hops.approved.mails.length, 0);
    hops.approved.script = { tls: ca.server('IP:127.0.0.1') };
    const run = cli('--config', stage.gateway.settingsFile);
    await expectSuccess(run('queue', 'retry', '--domain', getDomain('approved'), '--reason', 'test'));
  });
  assert.ok(!text.includes(IBAN));
  assert.match(extractMessageLink({ text }), /^\/m\//);
});
