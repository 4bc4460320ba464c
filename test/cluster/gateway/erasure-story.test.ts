/**
 * A user and three external users are erased on a running gateway after mail has flowed for them. Their keys and
 * credentials stop working, the erasure statement can be verified, mail keeps flowing, and the timestamped log stays
 * intact.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { CheckpointStampsState } from '#node/admin/features/audit/checkpoint-stamps/checkpoint-stamps-service.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { cli } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { extractPdfPassword } from '#test/support/gateway/pdf-partner.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { alice, type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { secondVerifier } from '#test/support/node/admin/audit/second-verifier.ts';
import { cliReason } from '#test/support/node/admin/cli/cli-reason.ts';
import {
  opensslTsa,
  serveTsa,
  type TestTsa,
  type TsaServer,
} from '#test/support/node/formats/crypto/time-stamp/openssl-tsa.ts';

const bob = 'bob@partner.example'; // Has a certificate.
const paula = 'paula@pdf.example';
const walter = 'walter@webmail.example';
const WAIT_MS = 60_000;
let stage: WebmailStage;
let partner: OpensslPartner;
let tsa: TestTsa;
let tsaServer: TsaServer;
const earlier = { pdf: '', webmail: '', spoolId: '', wrapped: [] as Buffer[] };

const query = <T>(name: string, input?: unknown): Promise<T> => stage.gateway.admin.query<T>(name, input);
const run = (...args: string[]) => cli(stage.gateway.settingsFile, ...args);
const pathTo = (name: string): string => join(stage.gateway.folder, name);
const erase = (address: string) =>
  stage.gateway.admin.mutate('erasure.erase', { address, confirm: address, reason: 'case 7' });
const listFilesBelow = (folder: string): string[] =>
  globSync('**/*', { cwd: folder })
    .map((name) => join(folder, name))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
const listMessageFiles = (): string[] =>
  listFilesBelow(stage.gateway.layout.webmail).filter((path) => /\/m\.[^/]*\.sgf$/.test(path));
const countKeysOnDisk = (): number => {
  const contents = listFilesBelow(stage.gateway.layout.ledger).map((path) => readFileSync(path));
  return earlier.wrapped.filter((key) => contents.some((content) => content.includes(key.subarray(-24))))
    .length;
};
const listOwnCertificates = async () =>
  (
    await query<{ rows: { id: string; usage: string[] }[] }>('certificates.list', {
      search: alice,
      kind: 'own',
    })
  ).rows;

async function writeToAll(subject: string): Promise<{ pdf: string; webmail: string }> {
  await stage.waitForPdfMessage(bob, await stage.send({ to: [bob], subject }));
  const pdf = extractPdfPassword(
    await stage.waitForNotice(await stage.send({ to: [paula], subject })),
    paula,
  );
  const webmail = await stage.passwordFor(await stage.send({ to: [walter], subject }));
  await until(
    () => listMessageFiles().length === 2,
    WAIT_MS,
    () => `message files: ${listMessageFiles()}`,
  );
  return { pdf, webmail };
}

const importBob = () =>
  stage.gateway.admin.mutate('certificates.import', {
    fileName: 'bob.pem',
    base64: partner.certificate.toString('base64'),
  });

before(async () => {
  partner = opensslPartner(bob);
  tsa = opensslTsa();
  tsaServer = await serveTsa(tsa);
  stage = await webmailStage({ portal: { port: await freePort() }, fetch: { allowPrivate: ['127.0.0.1'] } });
  const rule = (name: string, address: string, method: string) => ({
    name,
    when: { all: [{ direction: 'outgoing' }, { recipient: [address] }] },
    passes: [
      {
        actions: [
          ...(method === 'smime' ? [{ do: 'sign' }] : []),
          { do: 'encrypt', methods: [method], otherwise: 'back-to-sender' },
        ],
      },
    ],
  });
  const decryptIncoming = {
    name: 'in',
    when: { direction: 'incoming' },
    passes: [{ actions: [{ do: 'decrypt' }] }],
  };
  await stage.publish([
    rule('a', bob, 'smime'),
    rule('b', paula, 'pdf'),
    rule('c', walter, 'webmail'),
    decryptIncoming,
  ] as never);
  await stage.setPolicy({ readOnline: true, portalUrl: 'https://portal.example.org' });
  await importBob();
  Object.assign(earlier, await writeToAll('first'));
  earlier.spoolId = (await query<{ rows: { spoolId: string }[] }>('mails.list', { search: bob }))
    .rows[0]!.spoolId;
  const id = (await listOwnCertificates()).find(({ usage }) => usage.includes('encrypt'))?.id;
  partner.file(
    'alice.pem',
    Buffer.from(
      (await query<{ base64: string }>('certificates.export', { id, format: 'pem' })).base64,
      'base64',
    ),
  );
  const ledger = createLedgerClient(stage.gateway.layout.ledgerSocket);
  for (const subject of [`person/${alice}`, `partner/${paula}`, `partner/${walter}`])
    earlier.wrapped.push(Buffer.from((await ledger.vault.get(`data-key/${subject}`))!));
  ledger.close();
});
after(async () => {
  await stage?.gateway.remove();
  await tsaServer?.close();
  tsa?.remove();
  partner?.remove();
});

/** What Alice receives when a message is encrypted to her first key. */
async function replyToOldKey(subject: string): Promise<string> {
  partner.file('answer.txt', 'Content-Type: text/plain\r\n\r\nthe answer is 42\r\n');
  const mail = partner.run([
    'cms',
    '-encrypt',
    '-aes256',
    '-in',
    'answer.txt',
    '-from',
    bob,
    '-to',
    alice,
    '-subject',
    subject,
    'alice.pem',
  ]);
  await submit(stage.gateway.outsidePort, {
    from: bob,
    to: [alice],
    mail: mail.toString('latin1').replace(/\r?\n/g, '\r\n'),
  });
  return (await stage.gateway.arrival(alice, ({ text }) => text.includes(subject))).text;
}

describe('an erasure', () => {
  it('is previewed first, and must be confirmed with the address', async () => {
    const { out } = await run('people', 'erase', 'Alice@Example.org');
    assert.match(
      out,
      /private keys: 2[\s\S]*never be decrypted[\s\S]*under a pseudonym[\s\S]*Nothing was erased/,
    );
    const wrongConfirmation = stage.gateway.admin.mutate('erasure.erase', {
      address: alice,
      confirm: bob,
      reason: 'case 7',
    });
    await assert.rejects(wrongConfirmation, /Nothing was erased/);
    await assert.rejects(erase('nobody@partner.example'), /no erasable data/);
    assert.match(await replyToOldKey('still-opened'), /the answer is 42/);
    assert.equal((await stage.visitor().signIn(walter, earlier.webmail)).status, 303);
    assert.equal(countKeysOnDisk(), 3);
  });

  it('removes data keys and messages from the disk, and all entries from the lists', async () => {
    const done = await run('people', 'erase', alice, '--confirm', alice, '--reason', 'case 7');
    assert.equal(done.code, 0, done.error);
    await Promise.all([bob, paula, walter].map(erase));
    assert.equal(countKeysOnDisk(), 0);
    await until(
      () => listMessageFiles().length === 0,
      WAIT_MS,
      () => `message files: ${listMessageFiles()}`,
    );
    for (const list of ['people.list', 'certificates.list', 'pdf.pairs', 'webmail.accounts'])
      assert.doesNotMatch(JSON.stringify(await query(list, {})), /alice@|bob@|paula@|walter@/, list);
    assert.equal((await stage.visitor().signIn(walter, earlier.webmail)).status, 403);
    await assert.rejects(
      stage.gateway.admin.mutate('webmail.reopen', { address: walter, reason: 'test' }),
      /No such entry/,
    );
    const revoked = await query<{ rows: AuditRow[] }>('audit.events', { search: 'CertificateRevoked' });
    assert.equal(revoked.rows.length, 2);
  });

  it('leaves mail to the old key encrypted, and lets each address start afresh, also after a restart', async () => {
    assert.doesNotMatch(await replyToOldKey('not-opened'), /the answer is 42/);
    await stage.gateway.stop();
    await stage.gateway.start();
    await stage.gateway.admin.mutate('people.enroll', { address: alice, name: 'Another Alice' });
    await importBob();
    const newPasswords = await writeToAll('second');
    assert.notEqual(newPasswords.pdf, earlier.pdf);
    assert.equal((await listOwnCertificates()).length, 2);
    assert.equal((await stage.visitor().signIn(walter, newPasswords.webmail)).status, 303);
    assert.doesNotMatch(await replyToOldKey('never-opened'), /the answer is 42/);
    await assert.rejects(
      stage.gateway.admin.mutate('decisions.replay', { spoolId: earlier.spoolId }),
      /was erased/,
    );
  });
});

describe('the audit log after an erasure', () => {
  it('is timestamped and can be downloaded; both verifiers and OpenSSL accept it', async () => {
    const { admin, webUrl } = stage.gateway;
    await admin.mutate('timeStamps.set', {
      url: tsaServer.url,
      trusted: { base64: tsa.root.toString('base64') },
      reason: 'test',
    });
    assert.equal((await run('audit', 'stamps', '--every', '60', '--reason', 'audit plan')).code, 0);
    const readStampState = () => query<CheckpointStampsState>('checkpointStamps.state');
    await until(
      async () => (await readStampState()).last !== null,
      WAIT_MS,
      () => stage.gateway.output(),
    );
    const { path } = await admin.mutate<{ path: string }>('logExport.begin', { reason: 'yearly' });
    writeFileSync(pathTo('log.jsonl'), Buffer.from(await (await fetch(webUrl + path)).arrayBuffer()));
    assert.equal((await fetch(webUrl + path)).status, 404, 'a link works only once');
    const roots = join(tsa.folder, 'root.pem');
    const verified = await run(
      'audit',
      'verify',
      pathTo('log.jsonl'),
      '--stamp-roots',
      roots,
      '--stamps-to',
      tsa.folder,
    );
    assert.match(
      verified.out,
      /complete and unchanged[\s\S]*1 time stamp[\s\S]*all time stamps chain to the given roots/,
    );
    const { position } = (await readStampState()).last!;
    const check = [
      'ts',
      '-verify',
      '-data',
      `${position}.txt`,
      '-in',
      `${position}.tst`,
      '-token_in',
      '-CAfile',
      'root.pem',
    ];
    assert.match(tsa.run(check).toString(), /Verification: OK/);
    assert.match(secondVerifier(pathTo('log.jsonl'), roots).out, /^OK \d+ events, 1 timestamps\n/);
  });

  it('records who exported data', async () => {
    assert.equal((await run('audit', 'export', pathTo('again.jsonl'), '--reason', 'by command')).code, 0);
    const { rows } = await query<{ rows: AuditRow[] }>('audit.events', { search: 'DataExported' });
    assert.deepEqual(
      rows.map(({ stream, reason }) => `${stream} ${reason}`),
      [
        `disclosure/logExport.begin ${cliReason('by command')}`,
        'disclosure/logExport.begin yearly',
        'disclosure/certificates.export ',
      ],
    );
  });

  it('verifies the erasure statement, and rejects a modified statement', async () => {
    const file = pathTo('erasure.txt');
    await run('people', 'erasure-proof', alice, '--out', file);
    const text = readFileSync(file, 'utf8');
    assert.match(text, /Reason: {2}case 7[\s\S]*private keys: 2[\s\S]*What remains:[\s\S]*Existing backups/);
    assert.match((await run('audit', 'verify-erasure', file)).out, /^proven/);
    assert.match(
      (await run('audit', 'verify-erasure', file, '--export', pathTo('log.jsonl'))).out,
      /^proven/,
    );
    writeFileSync(file, text.replace(/- Existing backups.*\n/, ''));
    const changed = await run('audit', 'verify-erasure', file);
    assert.equal(changed.code, 1);
    assert.equal(changed.out, 'NOT PROVEN: its text is not the one that was signed\n');
  });
});
