/** Sends a week of mail through a real gateway, whose clock libfaketime moves forward from message to message. */

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SMTPServer } from 'smtp-server';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { REQUEST_HEADER } from '#node/admin/server/api/request-guard.ts';
import { gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';
import {
  BUSY_DOMAIN,
  DOMAIN,
  type SampleMessage,
  traffic,
  UNKNOWN_ADDRESS,
  USERS,
  WITH_OPENPGP,
  WITH_SMIME,
} from './traffic.ts';

export const OPERATOR = { id: 'nora', password: 'seven days of sample mail' };

/** Messages that share a time. The last ones, which the first page shows, are sent one by one. */
const BATCH = 16;
const SINGLE = 60;
const WAIT_MS = 300_000;

/** If the folder `saved` exists, the gateway starts on a copy of it. Otherwise its data is saved there. */
export async function sampleWeek(
  count: number,
  saved?: string,
): Promise<{ gateway: Gateway; remove(): Promise<void> }> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-week-'));
  const internet = await nextHop(folder);
  const domains = [...WITH_SMIME, ...WITH_OPENPGP, UNKNOWN_ADDRESS].map((address) =>
    address.replace(/.*@/, ''),
  );
  const routes = [...new Set([DOMAIN, BUSY_DOMAIN, 'council.example', ...domains])].map((domain) => ({
    domain,
    host: '127.0.0.1',
    port: internet.port,
    tls: 'opportunistic',
  }));
  const settings = { node: 'gw-1', hostname: `mail.${DOMAIN}`, timeZone: 'Europe/London', send: { routes } };
  const clock = saved !== undefined && existsSync(saved) ? null : fakeClock(join(folder, 'clock'));
  clock?.set(Date.now() - 7 * DAY_MS - 60_000);
  const gateway = await runGateway(
    settings,
    folder,
    (data) => void (!clock && saved && copyData(saved, data)),
  );
  const remove = async (): Promise<void> => {
    await gateway.remove();
    internet.close();
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    if (clock) {
      await fill(gateway, count, clock, folder);
      await gateway.stop();
      clock.end();
      if (saved) copyData(gateway.layout.root, saved);
      await gateway.start();
    }
    await addOperator(gateway);
    return { gateway, remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

const copyData = (from: string, to: string): void => void execFileSync('cp', ['-a', from, to]);

async function fill(
  gateway: Gateway,
  count: number,
  clock: ReturnType<typeof fakeClock>,
  folder: string,
): Promise<void> {
  const authority = opensslCa('Health Network', 365);
  try {
    await setUp(gateway, authority, folder);
    const messages = traffic(count, Date.now());
    for (let done = 0; done < count; ) {
      const batch = messages.slice(done, done + (count - done > SINGLE + BATCH ? BATCH : 1));
      clock.set(batch[0]?.atMs ?? 0);
      await Promise.all(batch.map((message, index) => send(gateway, authority, message, done + index)));
      await until(() => isIdle(gateway), WAIT_MS, gateway.output);
      done += batch.length;
      if (done % (30 * BATCH) === 0) console.log(`${done} of ${count} messages`);
    }
  } finally {
    authority.remove();
  }
}

/** Applies to the processes that start before `end`. */
function fakeClock(file: string) {
  const variables = {
    LD_PRELOAD: '/usr/$LIB/faketime/libfaketimeMT.so.1', // The dynamic linker expands $LIB.
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    NO_FAKE_STAT: '1',
  };
  Object.assign(process.env, variables);
  let offsetS = Number.NEGATIVE_INFINITY;
  return {
    set(atMs: number): void {
      offsetS = Math.max(offsetS, Math.min(-1, Math.round((atMs - Date.now()) / 1000))); // Never backwards.
      writeFileSync(`${file}.new`, `${offsetS}`);
      renameSync(`${file}.new`, file);
    },
    end(): void {
      for (const name of Object.keys(variables)) delete process.env[name];
    },
  };
}

/** Stands in for the mail servers that offer STARTTLS. Other domains reach the gateway's catch-all route, without TLS. */
async function nextHop(folder: string): Promise<{ port: number; close(): void }> {
  const reply = (responseCode: number, text: string): Error =>
    Object.assign(new Error(text), { responseCode });
  const { key, chain } = tlsServerFiles(folder);
  const server = new SMTPServer({
    key: readFileSync(key),
    cert: readFileSync(chain),
    authOptional: true,
    disableReverseLookup: true,
    onRcptTo({ address }, _session, done) {
      if (address.endsWith(BUSY_DOMAIN)) done(reply(451, '4.3.2 Service not available, try again later'));
      else done(address === UNKNOWN_ADDRESS ? reply(550, '5.1.1 User unknown') : undefined);
    },
    onData: (stream, _session, done) => void stream.on('end', () => done()).resume(),
  });
  server.on('error', () => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { port: (server.server.address() as AddressInfo).port, close: () => server.close() };
}

async function setUp(gateway: Gateway, authority: OpensslCa, folder: string): Promise<void> {
  const file = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const sealgate = (reason: string, ...words: string[]): void =>
    void execFileSync(process.execPath, [
      PROGRAM,
      ...words,
      '--reason',
      reason,
      '--config',
      gateway.settingsFile,
    ]);
  await addOurDomain(gateway, DOMAIN);
  const staff = USERS.map(({ address, name, department, groups }) =>
    [address, name, department, groups].join(),
  );
  const list = file('staff.csv', ['Email,Name,Department,Groups', ...staff].join('\n'));
  sealgate('Staff list', 'users', 'import', list, '--yes');
  sealgate('Staff list', 'users', 'bulk-add', list);

  const expiring = opensslCa('City Lab', 16);
  for (const [index, address] of WITH_SMIME.entries()) authority.issue(`${index}`, address);
  expiring.issue('lab', 'results@citylab.example');
  const pem = (from: OpensslCa, name: string): Buffer => readFileSync(join(from.folder, `${name}.pem`));
  const certificates = [
    ...[...WITH_SMIME.keys(), 'issuing', 'root'].map((name) => pem(authority, `${name}`)),
    pem(expiring, 'lab'),
  ];
  expiring.remove();
  sealgate(
    'Fingerprints checked by phone',
    'certs',
    'import',
    file('partners.pem', Buffer.concat(certificates)),
  );
  const root = new X509Certificate(authority.root).fingerprint256.replaceAll(':', '').toLowerCase();
  sealgate('Fingerprint checked by phone', 'certs', 'trust', `smime/${root}`);
  const gnupg = gnupgPartner(WITH_OPENPGP[0] ?? '');
  for (const address of WITH_OPENPGP.slice(1))
    gnupg.run(['--quick-generate-key', address, 'future-default', 'default', '2y']);
  sealgate('Study partners', 'certs', 'import', file('research.asc', gnupg.run(['--armor', '--export'])));
  gnupg.remove();

  const template = ruleSetTemplate('where-possible');
  const executables = {
    name: 'Incoming executables',
    when: { all: [{ direction: 'incoming' }, { attachment: { name: '*.exe' } }] },
    passes: [{ actions: [{ do: 'hold', reason: 'executable attachment' }] }],
  };
  const version = async (): Promise<number> =>
    (await gateway.admin.query<{ version: number }>('policy.state')).version;
  const ruleSet = { ...template, rules: [executables, ...template.rules] };
  await gateway.admin.mutate('policy.saveDraft', { book: ruleSet, version: await version() });
  await gateway.admin.mutate('policy.publish', { version: await version(), reason: 'Go-live' });
  const rules = [{ name: 'Known spammers', listeners: 'outside', senders: { refused: '*@deals.example' } }];
  sealgate('Ticket 4711', 'connection-rules', 'set', file('connections.yaml', JSON.stringify(rules)));
}

const EXECUTABLE = [
  'MIME-Version: 1.0',
  'Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nPlease install this.\r\n--b',
  'Content-Type: application/octet-stream\r\nContent-Disposition: attachment; filename=viewer.exe\r\n\r\nMZ\r\n--b--\r\n',
].join('\r\n');

async function send(
  gateway: Gateway,
  authority: OpensslCa,
  message: SampleMessage,
  n: number,
): Promise<void> {
  const { atMs, kind, from, to, subject } = message;
  const head = `Message-ID: <${n}.${atMs}@${from.replace(/.*@/, '')}>\r\nDate: ${new Date(atMs).toUTCString()}\r\n`;
  const rest =
    kind === 'smime'
      ? await withSmime(gateway, authority, message)
      : `From: ${from}\r\nTo: ${to.join(', ')}\r\nSubject: ${subject}\r\n${kind === 'executable' ? EXECUTABLE : `\r\n${'Sample text.\r\n'.repeat(20 + (n % 300))}`}`;
  const port = kind === 'outgoing' ? gateway.insidePort : gateway.outsidePort;
  await submit(port, { from, to, mail: head + rest, tls: true }).catch((error) => {
    if (kind !== 'spam') throw error;
  });
}

/** Signed, and also encrypted once the recipient has a certificate. */
async function withSmime(
  { admin }: Gateway,
  authority: OpensslCa,
  { from, to: [to = ''], subject }: SampleMessage,
): Promise<string> {
  const certificate = join(authority.folder, `${to}.pem`);
  if (!existsSync(certificate)) {
    const { rows } = await admin.query<{ rows: { id: string; usage: string[] }[] }>('certificates.list', {
      search: to,
    });
    const { id } = rows.find((row) => row.id.startsWith('smime/') && row.usage.includes('encrypt')) ?? {};
    const file = id && (await admin.query<{ base64: string }>('certificates.export', { id, format: 'pem' }));
    if (file) writeFileSync(certificate, Buffer.from(file.base64, 'base64'));
  }
  const by = `${WITH_SMIME.indexOf(from)}`;
  const signed = authority.signedMail({ by, from, to, subject }).replace(/.*\r\n/, ''); // Without its Message-ID.
  if (!existsSync(certificate)) return signed;
  const encrypt = [
    'cms',
    '-encrypt',
    '-aes-256-gcm',
    '-from',
    from,
    '-to',
    to,
    '-subject',
    subject,
    certificate,
  ];
  return authority.run(encrypt, signed).toString('latin1').replace(/\r?\n/g, '\r\n');
}

/** Whether every message has been delivered or has come to rest. */
async function isIdle({ admin }: Gateway): Promise<boolean> {
  const { spool, queue } = (await admin.query<{ status: GatewayStatus }>('status.overview')).status;
  return spool.waiting === 0 && queue.waiting === queue.deferred;
}

async function addOperator({ admin, webUrl }: Gateway): Promise<void> {
  const { id, password: next } = OPERATOR;
  const operator = { id, name: 'Nora Evans', roles: ['administrator'], reason: 'Mail administrator' };
  await allowPasswordOnly(admin);
  const { password } = await admin.mutate<{ password: string }>('operators.create', operator);
  const call = async (procedure: string, input: object, cookie = ''): Promise<string> => {
    const headers = { 'content-type': 'application/json', [REQUEST_HEADER]: '1', cookie };
    const response = await fetch(`${webUrl}/trpc/${procedure}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(input),
    });
    if (!response.ok) throw new Error(await response.text());
    return response.headers.getSetCookie()[0]?.replace(/;.*/, '') ?? '';
  };
  await call(
    'session.changePassword',
    { current: password, next },
    await call('session.signIn', { name: id, password }),
  );
}
