/** For the time travel test: one change for each page that shows state from the event log. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import type { PublicKey } from 'openpgp';
import type { AdminClient } from '#node/admin/client/admin-client.ts';
import { formatPairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import type { TryOut } from '#test/support/e2e/demo-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';
import { pem, root } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { ccadbReport } from '#test/support/node/pki/root-lists.ts';

const DAY_MS = 86_400_000;
export const WAIT_MS = 120_000;
export const ALICE = 'alice@example.org';
export const PAUL = 'paul@partner.example';
const BOB = 'bob@partner.example';

export interface ChangeContext {
  readonly gateway: TryOut;
  readonly now: AdminClient;
  readonly run: Cli;
  /** The password of `admin`. */
  readonly password: string;
  /** A local port that belongs to the test. Every configured server points to it. */
  readonly port: number;
}

export interface Fixtures {
  /** The ID of an external certificate that exists before the changes. */
  readonly certificate: string;
  /** Paul's key, which the changes add. */
  readonly laterKey: PublicKey;
}

function fileWith({ gateway }: ChangeContext, name: string, text: string): string {
  writeFileSync(join(gateway.folder, name), text);
  return join(gateway.folder, name);
}

/** Each command is a space-separated list of arguments. */
async function runAll({ run }: ChangeContext, commands: readonly string[]): Promise<void> {
  for (const words of commands) await expectSuccess(run(...words.split(' '), '--reason', 'spring'));
}

async function publish(context: ChangeContext, action: string, reason: string): Promise<void> {
  const ruleSet = `version: 1\nrules:\n  - name: Board\n    when: { direction: outgoing }\n    passes:\n      - actions: [{ do: ${action} }]\n`;
  await expectSuccess(context.run('policy', 'draft', fileWith(context, 'rules.yaml', ruleSet)));
  await expectSuccess(context.run('policy', 'publish', '--reason', reason));
}

const buildMessage = (from: string, to: string, more = '') => ({
  from,
  to: [to],
  mail: `From: ${from}\r\nTo: ${to}\r\nDate: ${new Date().toUTCString()}\r\n${more}Subject: March\r\n\r\nhello\r\n`,
});

async function answerWhen<T>(
  { now, gateway }: ChangeContext,
  [procedure, input]: readonly [string, object?],
  condition: (answer: T) => boolean,
): Promise<T> {
  let answer: T | undefined;
  await until(
    async () => {
      answer = await now.query<T>(procedure, input);
      return condition(answer);
    },
    WAIT_MS,
    () => `${procedure}: ${JSON.stringify(answer)}\n${gateway.output()}`,
  );
  return answer!;
}

type Rows = { readonly rows: readonly Readonly<Record<string, string>>[] };
const hasRows = ({ rows }: Rows): boolean => rows.length > 0;

/** Creates what the queries need. */
export async function prepare(context: ChangeContext): Promise<{ certificate: string; spoolId: string }> {
  const { now, port, gateway } = context;
  const hosts = { host: 'localhost', relayHost: 'localhost', port, addresses: ['127.0.0.9/32'] };
  await now.mutate('people.enroll', { address: 'carl@example.org', name: 'Carl' });
  await now.mutate('people.addDomain', { domain: 'cloud.example' });
  await now.mutate('cloud.add', {
    name: 'google',
    settings: { kind: 'google-workspace', domains: ['cloud.example'], ...hosts },
  });
  await publish(context, 'nothing', 'winter');
  await submit(gateway.insidePort, buildMessage(ALICE, BOB));
  const mails = await answerWhen<Rows>(context, ['mails.list', {}], ({ rows }) =>
    rows.some(({ state }) => state !== 'in-line'),
  );
  const known = await answerWhen(context, ['certificates.list', { search: BOB }], hasRows);
  return { certificate: known.rows[0]!.id!, spoolId: mails.rows[0]!.spoolId! };
}

export async function changeEverything(
  context: ChangeContext,
  { certificate, laterKey }: Fixtures,
): Promise<void> {
  const { insidePort, outsidePort } = context.gateway;
  await publish(context, 'encrypt, methods: [pdf], otherwise: hold', 'by PDF');
  await submit(insidePort, buildMessage(ALICE, PAUL));
  await answerWhen(context, ['pdf.pairs', {}], hasRows);
  await changeSettings(context, certificate);
  await publish(context, 'encrypt, methods: [webmail], otherwise: hold', 'by webmail');
  await submit(insidePort, buildMessage(ALICE, PAUL));
  await answerWhen(context, ['webmail.accounts', {}], hasRows);
  const keydata = Buffer.from(laterKey.write()).toString('base64').replace(/.{70}/g, '$&\r\n ');
  await submit(
    outsidePort,
    buildMessage(PAUL, ALICE, `Autocrypt: addr=${PAUL}; keydata=\r\n ${keydata.trim()}\r\n`),
  );
  await answerWhen(context, ['certificates.conflicts', {}], hasRows);
  await changeKeys(context);
  await changeBackups(context);
  await publish(context, 'delete', 'no more mail');
}

async function changeSettings(context: ChangeContext, certificate: string): Promise<void> {
  const { now, port } = context;
  const inAWeek = new Date(Date.now() + 7 * DAY_MS).toISOString().slice(0, 10);
  const token = formatPairingToken({
    host: '127.0.0.1',
    port,
    fingerprint: 'a'.repeat(64),
    secret: 'A'.repeat(43),
  });
  await runAll(context, [
    'organisations add town',
    'certs first-use town-hall.example on',
    'domains add town.example --organisation town',
    'domains language example.org de',
    'domains renew-keys example.org --technology openpgp',
    'people enroll dora@example.org --name Dora',
    `people deputy ${ALICE} dora@example.org --until ${inAWeek}`,
    `people import ${fileWith(context, 'people.csv', 'mail,department\ndora@example.org,HR\n')} --yes`,
    'people seats --limit 50',
    'quarantine responsible dora@example.org',
    `directories add office ldap://127.0.0.1:${port}`,
    'operators add otto --name Otto --roles ca-operator',
    `certs distrust ${certificate}`,
    'certs owner-notices no',
    `keys create ${ALICE} --technology openpgp`,
    'discovery on --except private.example',
    `key-servers add ldap ldap://127.0.0.1:${port} --name partner`,
    `authorities connect town.example https://127.0.0.1:${port}/.well-known/est`,
    'profiles set example.org --days 400 --key p-256',
    `sms set ${fileWith(context, 'sms.yaml', 'perDay: 50\n')}`,
    `timestamps set http://127.0.0.1:${port}/`,
    `roots update ${fileWith(context, 'roots.csv', ccadbReport({ certificate: root().certificate.der }))} --force`,
    `certs import ${fileWith(context, 'partner-ca.pem', pem(root().certificate.der))}`,
    'roots set --additions approved',
    'audit stamps --every 60',
    `pdf set-template ${fileWith(context, 'template.yaml', 'company: Example\n')} --domain example.org`,
    `pdf set-policy ${fileWith(context, 'pdf.yaml', 'bits: 100\n')}`,
    `webmail add dmz ${token}`,
    `webmail set-policy keepDays=45 url=https://localhost:${port}/`,
    'contact set uploadLinks=true',
    `contact create-link ${ALICE} ${PAUL}`,
    'dkim make example.org',
    'devices add printer --senders printer@example.org',
    'cloud remove google',
    `door set ${fileWith(context, 'door.yaml', '- { name: pest, peers: [192.0.2.0/24], connect: refuse }\n')}`,
    'door set-limits --recipients 77',
    `queue digest --at 07:00 --to ${ALICE}`,
    'quarantine previews on',
    'notices routine off',
    'add-in preview on',
    `report email --to ${ALICE}`,
    'authorities create',
    'sign-in policy --confirm-dangerous off',
    'tokens make robot --scope audit.events',
    `alarms set chat --webhook http://127.0.0.1:${port}/ --red-only`,
    'people enroll emil@example.org --name Emil',
    'people erase emil@example.org --confirm emil@example.org',
  ]);
  await now.mutate('notices.setTemplate', {
    domain: 'example.org',
    template: { en: { alert: { subject: 'Look' } } },
  });
  await now.mutate('roles.set', { name: 'helpdesk', permissions: ['see-people'], reason: 'spring' });
}

async function changeKeys(context: ChangeContext): Promise<void> {
  await answerWhen<{ missing: unknown[] }>(
    context,
    ['keyHome.status'],
    ({ missing }) => missing.length === 0,
  );
  await runAll(context, [
    `authorities request --out ${join(context.gateway.folder, 'request.pem')}`,
    'hsm new-keys signing',
    'keys create carl@example.org --technology smime',
  ]);
  const madeAtMs = Date.now();
  // Certificate times have a resolution of one second, so wait until it is older than the reissue.
  await until(() => Date.now() > madeAtMs + 1000, WAIT_MS, context.gateway.output);
  await runAll(context, ['reissue begin --domain example.org']);
  await answerWhen<{ state: string }>(context, ['issuance.reissue'], ({ state }) => state === 'ended');
  await runAll(context, ['hsm move-in']);
  await answerWhen<{ home: string }>(context, ['keyHome.status'], ({ home }) => home === 'token');
}

/** Sets a backup plan, and has an administrator sign in and request approval of a new key for it. */
async function changeBackups(context: ChangeContext): Promise<void> {
  const { gateway, password, run } = context;
  const newKey = async (): Promise<string> => identityToRecipient(await generateX25519Identity());
  await runAll(context, [
    `backup set --keys ${await newKey()} --to ${gateway.folder} --every-hours 0`,
    'approvals demand export-private-key',
  ]);
  await webClient(gateway.webUrl).signIn('admin', password);
  const asAdmin = [
    '--operator',
    'admin',
    '--operator-password-file',
    fileWith(context, 'password', password),
  ];
  const { err } = await run('backup', 'set', '--keys', await newKey(), '--reason', 'spring', ...asAdmin);
  assert.match(err, /has to approve/);
  await answerWhen<unknown[]>(context, ['signIn.sessions'], (sessions) => sessions.length > 0);
}
