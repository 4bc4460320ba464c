/**
 * P41: the CPU time of an S/MIME message with the default keys and a connection per message, as STARTTLS, DKIM and the
 * wizard's rules with `health` are added one after the other. One gateway carries all four steps: the recipient's domain
 * selects a route with or without TLS, the sender's domain has DKIM keys or none, and the rules are published for each turn.
 */
import assert from 'node:assert/strict';
import { createSecureContext } from 'node:tls';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { TlsClient } from './bare-smtp.ts';
import {
  benchGateway,
  importFile,
  latestMessage,
  PARTNER,
  PASS_THROUGH,
  protectedBy,
  publish,
  SENDER,
} from './bench-gateway.ts';
import { alternate, digits, median, type Result, rowOf } from './bench-row.ts';
import { mailAuthority } from './mail-authority.ts';
import { coverNote, letterEntity } from './ordinary-mail.ts';
import { type ProcessTime, timesDuring } from './processor-time.ts';
import {
  assertTransport,
  HEALTH_DATA,
  HEALTH_RULE,
  ORDINARY_RULE,
  signWithDkim,
  wizardRules,
} from './production-settings.ts';
import { entityWith, KB, MB, messageOf, randomAttachment } from './sample-messages.ts';
import { listedIn, ROUNDS, scaled } from './scale.ts';
import { repeated, sendLoad, type TimedSink, timedSink } from './timed-load.ts';

const DKIM_DOMAIN = 'signed.example';
const TLS_DOMAIN = 'tls.example';
const TLS_PARTNER = `bob@${TLS_DOMAIN}`;
const BARE_RULES = protectedBy('smime');
const PUBLISHED_MS = 30_000;
const PROCESSES = ['receive', 'protect', 'keys', 'send', 'web'];

interface Step {
  readonly title: string;
  readonly tls: boolean;
  readonly dkim: boolean;
  readonly health: boolean;
}

const STEPS: readonly Step[] = [
  { title: 'bare', tls: false, dkim: false, health: false },
  { title: '+ STARTTLS', tls: true, dkim: false, health: false },
  { title: '+ DKIM', tls: true, dkim: true, health: false },
  { title: '+ `health`', tls: true, dkim: true, health: true },
];

interface Size {
  readonly name: string;
  readonly title: string;
  readonly count: number;
  /** The wizard's rule that takes such a message. */
  readonly rule: string;
  entity(): string;
}

const SIZES: readonly Size[] = [
  { name: '20kb', title: '20 KB', count: 400, rule: ORDINARY_RULE, entity: () => letterEntity(20 * KB) },
  {
    name: '1mb',
    title: '1 MB',
    count: 60,
    rule: HEALTH_RULE, // The attachment is unreadable.
    entity: () => entityWith(randomAttachment(MB), coverNote()),
  },
];

interface Stand {
  readonly gateway: Gateway;
  readonly sink: TimedSink;
  readonly tls: TlsClient;
}

/** Milliseconds per message, by process. */
type Costs = ReadonlyMap<string, ProcessTime>;

const total = (costs: Costs): number => [...costs.values()].reduce((sum, { all }) => sum + all, 0);

async function send({ gateway, sink, tls }: Stand, step: Step, entity: string, count: number): Promise<void> {
  const from = step.dkim ? `alice@${DKIM_DOMAIN}` : SENDER;
  const to = [step.tls ? TLS_PARTNER : PARTNER];
  await sendLoad(sink, {
    port: gateway.insidePort,
    from,
    to,
    messages: repeated(messageOf(from, to, entity), count),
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

/** Publishes the step's rules. The wizard's are in effect once they find health data in the last line of a letter. */
async function switchRules(stand: Stand, step: Step): Promise<void> {
  await publish(stand.gateway, step.health ? wizardRules() : BARE_RULES);
  const expected = step.health ? HEALTH_RULE : BARE_RULES[0]!.name;
  const isInEffect = async (): Promise<boolean> => {
    await send(stand, step, letterEntity(20 * KB, HEALTH_DATA), 1);
    return (await latestMessage(stand.gateway)).outcomes[0]?.rule === expected;
  };
  await until(isInEffect, PUBLISHED_MS, () => `the rule "${expected}" does not apply`);
}

async function costsOf(stand: Stand, step: Step, size: Size): Promise<Costs> {
  const entity = size.entity();
  const count = scaled(size.count);
  if (step.health || step === STEPS[0]) await switchRules(stand, step);
  await send(stand, step, entity, Math.ceil(count / 10)); // Every worker compiles the rules.
  const times = await timesDuring(stand.gateway, () => send(stand, step, entity, count));
  assertTransport(stand.sink.arrivals, { tlsIn: step.tls, tlsOut: step.tls, dkim: step.dkim });
  await assertLatest(stand.gateway, step.health ? size.rule : BARE_RULES[0]!.name);
  return new Map([...times].map(([name, { all, main }]) => [name, { all: all / count, main: main / count }]));
}

async function sizeRows(stand: Stand, size: Size): Promise<Result[]> {
  const sides = Object.fromEntries(STEPS.map((step) => [step.title, () => costsOf(stand, step, size)]));
  const [, ...rounds] = await alternate(1 + ROUNDS, sides); // The first round is the warm-up.
  const details = STEPS.map(({ title }): Result => {
    const cell = (of: (costs: Costs) => number): string =>
      digits(median(rounds.map((round) => of(round[title]!))));
    const byProcess = PROCESSES.map((name) => [`\`${name}\``, cell((costs) => costs.get(name)!.all)]);
    const cells = {
      size: size.title,
      settings: title,
      'all processes': cell(total),
      ...Object.fromEntries(byProcess),
    };
    return { table: 'settings', cells };
  });
  const pairs = rounds.map((round) => ({
    product: total(round[STEPS.at(-1)!.title]!),
    anchor: total(round[STEPS[0]!.title]!),
  }));
  return [
    ...details,
    rowOf('P41', `CPU time with production settings, against none: ${size.title}`, 'ms', pairs),
  ];
}

export async function bench(): Promise<Result[]> {
  using ca = mailAuthority();
  using sink = await timedSink(createSecureContext(ca.server()));
  const nextHop = { host: '127.0.0.1', port: sink.port };
  const routes = [
    { domain: TLS_DOMAIN, ...nextHop },
    { domain: '*', ...nextHop, tls: 'none' },
  ];
  await using gateway = await benchGateway(sink.port, PASS_THROUGH, { send: { routes } });
  await gateway.admin.mutate('people.addDomain', { domain: DKIM_DOMAIN, reason: 'bench' });
  await signWithDkim(gateway, DKIM_DOMAIN);
  ca.person('plain', PARTNER, 3072);
  ca.person('tls', TLS_PARTNER, 3072);
  for (const name of ['ca.pem', 'plain.pem', 'tls.pem']) await importFile(gateway, ca.at(name));

  const stand = { gateway, sink, tls: new TlsClient() };
  const selected = listedIn(
    'BENCH_SIZES',
    SIZES.map(({ name }) => name),
  );
  const rows: Result[] = [];
  for (const size of SIZES) if (selected.includes(size.name)) rows.push(...(await sizeRows(stand, size)));
  console.error(`STARTTLS to the gateway: ${stand.tls.summary()}`);
  return rows;
}
