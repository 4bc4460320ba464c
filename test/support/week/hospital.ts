/** Sets up a real gateway for the sample hospital, and sends its mail. */
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { gnupgPartner } from '../gateway/gnupg-partner.ts';
import { type OpensslCa, opensslCa } from '../gateway/openssl-ca.ts';
import { addOurDomain } from '../gateway/our-domain.ts';
import type { Gateway } from '../gateway/run-gateway.ts';
import { offersStartTls, submit } from '../gateway/submit.ts';
import { until } from '../gateway/until.ts';
import { PROGRAM } from '../program.ts';
import type { FakeClock } from './fake-clock.ts';
import { DOMAIN, type SampleMessage, USERS, WITH_OPENPGP, WITH_SMIME } from './traffic.ts';

/** Messages that share a time. The last ones, which the first page shows, are sent one by one. */
const BATCH = 16;
const SINGLE = 60;
const WAIT_MS = 300_000;

/** Adds the domain, the staff, the partners' keys and the rules. `authority` issues the partners' certificates. */
export async function setUpHospital(gateway: Gateway, authority: OpensslCa, folder: string): Promise<void> {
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

/** The gateways take turns. Resolves when every message has come to rest. */
export async function sendTraffic(
  gateways: readonly Gateway[],
  authority: OpensslCa,
  messages: readonly SampleMessage[],
  clock: FakeClock,
): Promise<void> {
  for (const gateway of gateways)
    await until(() => offersStartTls(gateway.insidePort), WAIT_MS, gateway.output);
  const count = messages.length;
  for (let done = 0; done < count;) {
    const batch = messages.slice(done, done + (count - done > SINGLE + BATCH ? BATCH : 1));
    clock.set(batch[0]?.atMs ?? 0);
    await Promise.all(
      batch.map((message, index) =>
        send(gateways[(done + index) % gateways.length]!, authority, message, done + index),
      ),
    );
    for (const gateway of gateways) await until(() => isIdle(gateway), WAIT_MS, gateway.output);
    done += batch.length;
    if (done % (30 * BATCH) === 0) console.log(`${done} of ${count} messages`);
  }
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
export async function withSmime(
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
export async function isIdle({ admin }: Gateway): Promise<boolean> {
  const { spool, queue } = (await admin.query<{ status: GatewayStatus }>('status.overview')).status;
  return spool.waiting === 0 && queue.waiting === queue.deferred;
}
