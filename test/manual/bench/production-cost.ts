/**
 * The production cost benchmark: the CPU time of an S/MIME message with the default keys and a connection per message,
 * as STARTTLS, DKIM and the wizard's rules with `health` are added one after the other. The recipient's domain selects
 * a route with or without TLS, and the sender's domain has DKIM keys or none. The wizard's rules have a gateway of
 * their own, because publishing them for each turn would measure their compilation.
 */
import assert from 'node:assert/strict';
import { createSecureContext } from 'node:tls';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { TlsClient } from './bare-smtp.ts';
import { benchGateway, importFile, latestMessage, PARTNER, protectedBy, SENDER } from './bench-gateway.ts';
import { alternate, asDetail, type BenchRow, figureRow, ratioRow } from './bench-row.ts';
import { type MailAuthority, mailAuthority } from './mail-authority.ts';
import { type MeasuredSize, measuredSizes } from './measured-sizes.ts';
import { letterEntity } from './ordinary-mail.ts';
import { type ProcessTime, timesDuring } from './processor-time.ts';
import {
  assertTransport,
  HEALTH_DATA,
  HEALTH_RULE,
  ORDINARY_RULE,
  signWithDkim,
  waitForStartTls,
  wizardRules,
} from './production-settings.ts';
import { buildMessage, KB } from './sample-messages.ts';
import { ROUNDS } from './scale.ts';
import { repeated, sendLoad, type TimedSink, timedSink } from './timed-load.ts';

const DKIM_DOMAIN = 'signed.example';
const TLS_DOMAIN = 'tls.example';
const TLS_PARTNER = `bob@${TLS_DOMAIN}`;
const BARE_RULES = protectedBy('smime');
/** Many short rounds, because a shared machine changes its speed within seconds. */
const SHORT_ROUNDS = 3 * ROUNDS;
const PROCESSES = ['receive', 'protect', 'keys', 'send', 'web'];

interface Step {
  readonly title: string;
  readonly tls: boolean;
  readonly dkim: boolean;
  readonly health: boolean;
}

const BARE: Step = { title: 'bare', tls: false, dkim: false, health: false };
const PRODUCTION: Step = { title: '+ `health`', tls: true, dkim: true, health: true };
const STEPS: readonly Step[] = [
  BARE,
  { title: '+ STARTTLS', tls: true, dkim: false, health: false },
  { title: '+ DKIM', tls: true, dkim: true, health: false },
  PRODUCTION,
];

interface Testbed {
  gatewayFor(step: Step): Gateway;
  readonly sink: TimedSink;
  readonly tls: TlsClient;
}

/** Milliseconds per message, by process. */
type Costs = ReadonlyMap<string, ProcessTime>;

const total = (costs: Costs): number => [...costs.values()].reduce((sum, { all }) => sum + all, 0);

async function send(
  { gatewayFor, sink, tls }: Testbed,
  step: Step,
  entity: string,
  count: number,
): Promise<void> {
  const from = step.dkim ? `alice@${DKIM_DOMAIN}` : SENDER;
  const to = [step.tls ? TLS_PARTNER : PARTNER];
  await sendLoad(sink, {
    port: gatewayFor(step).insidePort,
    from,
    to,
    messages: repeated(buildMessage(from, to, entity), count),
    keepConnections: false,
    tls: step.tls ? tls : undefined,
    arrivesAs: /smime-type=enveloped-data/,
  });
}

async function assertLatest(gateway: Gateway, rule: string): Promise<void> {
  const { outcomes, protections } = await latestMessage(gateway);
  assert.equal(outcomes[0]?.rule, rule);
  assert.match(protections.join(), /signed and encrypted/);
}

async function measureCosts(testbed: Testbed, step: Step, size: MeasuredSize): Promise<Costs> {
  const gateway = testbed.gatewayFor(step);
  const { entity, count, isReadable } = size;
  const times = await timesDuring(gateway, () => send(testbed, step, entity, count));
  assertTransport(testbed.sink.arrivals, { tlsIn: step.tls, tlsOut: step.tls, dkim: step.dkim });
  const wizardRule = isReadable ? ORDINARY_RULE : HEALTH_RULE;
  await assertLatest(gateway, step.health ? wizardRule : BARE_RULES[0]!.name);
  return new Map([...times].map(([name, { all, main }]) => [name, { all: all / count, main: main / count }]));
}

async function sizeRows(testbed: Testbed, size: MeasuredSize): Promise<BenchRow[]> {
  const sides = Object.fromEntries(
    STEPS.map((step) => [step.title, () => measureCosts(testbed, step, size)]),
  );
  // Both gateways warm up with the same number of messages.
  for (const step of STEPS) await send(testbed, step, size.entity, size.count * (step.health ? 6 : 2));
  const rounds = await alternate(SHORT_ROUNDS, sides);
  const details = STEPS.flatMap(({ title }) => {
    const row = (part: string, of: (costs: Costs) => number): BenchRow => {
      const times = rounds.map((round) => of(round[title]!));
      return asDetail(figureRow('P41', `${size.title}, ${title}: CPU time, ${part}`, 'ms', times));
    };
    return [
      row('all processes', total),
      ...PROCESSES.map((name) => row(`\`${name}\``, (costs) => costs.get(name)!.all)),
    ];
  });
  const pairs = rounds.map((round) => ({
    product: total(round[PRODUCTION.title]!),
    anchor: total(round[BARE.title]!),
  }));
  return [
    ...details,
    ratioRow('P41', `CPU time with production settings, against none: ${size.title}`, 'ms', pairs),
  ];
}

async function startGateway(
  cleanup: AsyncDisposableStack,
  sink: TimedSink,
  ca: MailAuthority,
  rules: RuleSet | RuleSet['rules'],
): Promise<Gateway> {
  const nextHop = { host: '127.0.0.1', port: sink.port };
  const routes = [
    { domain: TLS_DOMAIN, ...nextHop },
    { domain: '*', ...nextHop, tls: 'none' },
  ];
  const gateway = cleanup.use(await benchGateway(sink.port, rules, { send: { routes } }));
  await gateway.admin.mutate('people.addDomain', { domain: DKIM_DOMAIN, reason: 'bench' });
  await signWithDkim(gateway, DKIM_DOMAIN);
  for (const name of ['ca.pem', 'plain.pem', 'tls.pem']) await importFile(gateway, ca.pathTo(name));
  await waitForStartTls(gateway);
  return gateway;
}

export async function bench(): Promise<BenchRow[]> {
  await using cleanup = new AsyncDisposableStack();
  const ca = cleanup.use(mailAuthority());
  const sink = cleanup.use(await timedSink(createSecureContext(ca.server())));
  ca.person('plain', PARTNER, 3072);
  ca.person('tls', TLS_PARTNER, 3072);
  const withoutHealth = await startGateway(cleanup, sink, ca, BARE_RULES);
  const withHealth = await startGateway(cleanup, sink, ca, wizardRules());
  const gatewayFor = ({ health }: Step): Gateway => (health ? withHealth : withoutHealth);
  const testbed = { gatewayFor, sink, tls: new TlsClient() };
  // The rule reads a letter to its last line.
  await send(testbed, PRODUCTION, letterEntity(20 * KB, HEALTH_DATA), 1);
  await assertLatest(withHealth, HEALTH_RULE);

  const rows: BenchRow[] = [];
  for (const size of measuredSizes()) rows.push(...(await sizeRows(testbed, size)));
  console.error(`STARTTLS to the gateway: ${testbed.tls.summary()}`);
  return rows;
}
