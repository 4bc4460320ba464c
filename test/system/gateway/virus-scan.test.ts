/**
 * The `scan` action in a running gateway, with real clamd: encrypted incoming mail, outgoing mail, portal uploads, and a scanner
 * that falls silent.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Action } from '#domain/policy/actions.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { freePort } from '#test/support/free-port.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import {
  extractPdf,
  extractPdfPassword,
  extractText,
  type PdfPartner,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { extractCookie, portalVisitor } from '#test/support/gateway/portal-visitor.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { runClamd, type ScannerProgram, VIRUS, VIRUS_NAME } from '#test/support/gateway/virus-scanners.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const bob = 'bob@partner.example';
const carol = 'carol@example.org';
const DECRYPT = 'decrypt@gateway.example.org';
const WAIT_MS = 60_000;
let clamd: ScannerProgram;
let gateway: Gateway;
let keyHolder: OpensslPartner;
let reader: PdfPartner;
let portalUrl: string;

const sealgate = async (...args: string[]): Promise<string> =>
  expectSuccess(cli('--config', gateway.settingsFile)(...args));

before(async () => {
  clamd = await runClamd();
  const port = await freePort();
  portalUrl = `http://127.0.0.1:${port}`;
  gateway = await runGateway({
    portal: { port },
    protect: { decryptAddress: DECRYPT },
    scan: { scanners: [{ type: 'clamd', socket: `${clamd.folder}/clamd.sock`, timeoutMs: 5000 }] },
  });
  await addOurDomain(gateway, 'example.org');
  reader = pdfPartner();
  keyHolder = opensslPartner(alice);
  const p12 = keyHolder.run([
    'pkcs12',
    '-export',
    '-in',
    'cert.pem',
    '-inkey',
    'key.pem',
    '-passout',
    'pass:secret',
  ]);
  const upload = { fileName: 'key.p12', base64: p12.toString('base64'), password: 'secret', reason: 'test' };
  await gateway.admin.mutate('certificates.import', upload);
  const stage = pdfStage(gateway);
  await stage.setPolicy({ portalUrl: 'https://portal.example.org/pdf' });
  const rule = (direction: 'incoming' | 'outgoing' | 'internal', ...actions: Action[]) => ({
    name: direction,
    when: { direction },
    passes: [{ actions }],
  });
  await stage.publish([
    rule('incoming', { do: 'decrypt' }, { do: 'scan', infected: 'hold', unscannable: 'hold' }),
    rule(
      'outgoing',
      { do: 'scan', infected: 'back-to-sender', unscannable: 'hold' },
      { do: 'encrypt', methods: ['pdf'], otherwise: 'hold', headers: 'copied' },
    ),
    rule('internal', { do: 'nothing' }),
  ]);
});
after(async () => {
  await gateway?.remove();
  await clamd?.remove();
  keyHolder?.remove();
  reader?.remove();
});

const attachment = (text: string): string =>
  `Content-Type: application/octet-stream; name=a.exe\r\nContent-Transfer-Encoding: base64\r\n\r\n${btoa(text)}\r\n`;
const encryptText = (text: string): string =>
  keyHolder.run(['cms', '-encrypt', '-aes256', '-crlfeol', 'cert.pem'], attachment(text)).toString();
const buildMessage = (from: string, to: string, subject: string, entity: string): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\n${entity}`;
const send = (from: string, to: string, subject: string, entity: string): Promise<string> =>
  submit(from === bob ? gateway.outsidePort : gateway.insidePort, {
    from,
    to: [to],
    full: true,
    mail: buildMessage(from, to, subject, entity),
  });
const hasSubject = (subject: string) => (mail: { text: string }) =>
  mail.text.includes(`Subject: ${subject}\r\n`);

const listQuarantined = (): Promise<QuarantineRow[]> => gateway.admin.query('queue.held');
async function waitForOnlyQuarantined(): Promise<QuarantineRow> {
  await until(async () => (await listQuarantined()).length > 0, WAIT_MS, gateway.output);
  const [row, ...others] = await listQuarantined();
  assert.deepEqual(others, []);
  return row as QuarantineRow;
}
const deleteFromQuarantine = ({ holdId }: QuarantineRow) =>
  gateway.admin.mutate('queue.drop', { holdId, reason: 'test' });
const waitForOutput = (args: string[], pattern: RegExp): Promise<void> =>
  until(
    async () => pattern.test(await sealgate(...args)),
    WAIT_MS,
    () => `${args} lacks ${pattern}`,
  );

describe('the scan action', () => {
  it('accepts a fallback scanner through the CLI, but rejects a new socket path, which can be set only on the host', async () => {
    const setScanners = (...rows: object[]) =>
      sealgate('config', 'set', 'scan.scanners', JSON.stringify(rows), '--reason', 'test');
    const local = { type: 'clamd', socket: `${clamd.folder}/clamd.sock`, timeoutMs: 5000 };
    await assert.rejects(setScanners({ ...local, socket: `${clamd.folder}/other.sock` }), /only on the host/);
    await setScanners(local, { type: 'clamd', server: `127.0.0.1:${clamd.port}`, timeoutMs: 5000 });
    const testScanners = (): Promise<string> => sealgate('scanners', 'test').catch(String);
    const findsBoth = async (): Promise<boolean> =>
      (await testScanners()).match(/found the test file/g)?.length === 2;
    await until(
      async () => /127\.0\.0\.1/.test(await sealgate('scanners').catch(() => '')),
      WAIT_MS,
      gateway.output,
    );
    await until(findsBoth, WAIT_MS, gateway.output);
  });

  it('delivers a clean message, and the trace names the scanner', async () => {
    await send(bob, alice, 'clean', encryptText('Dear colleague'));
    assert.ok((await gateway.arrival(alice, hasSubject('clean'))).text.includes(btoa('Dear colleague')));
    const listMessages = () => gateway.admin.query<{ rows: { spoolId: string }[] }>('mails.list', {});
    await until(
      async () => (await listMessages()).rows.length > 0,
      WAIT_MS,
      () => 'no trace',
    );
    await waitForOutput(
      ['trace', (await listMessages()).rows[0]?.spoolId ?? ''],
      /scanned by clamd \S+: nothing found/,
    );
  });

  it('quarantines a virus inside the encryption until an operator overrides the finding', async () => {
    await send(bob, alice, 'infected', encryptText(VIRUS));
    const { holdId, spoolId, reason } = await waitForOnlyQuarantined();
    assert.equal(reason, `virus-found: ${VIRUS_NAME}`);
    assert.match(await sealgate('trace', spoolId, '--replay'), /found the virus/);
    await gateway.admin.mutate('queue.release', { holdId });
    await waitForOutput(['scanners', '--json'], /"infected": ?2/);
    assert.equal((await waitForOnlyQuarantined()).rule, '(virus found)');
    assert.ok(!gateway.delivered.some(hasSubject('infected')));
    await gateway.admin.mutate('queue.release', { holdId, pastRule: true, reason: 'false positive' });
    assert.ok(
      (await gateway.arrival(alice, hasSubject('infected'))).text.includes(btoa(VIRUS)),
      'the rule still decrypts',
    );
  });

  it('quarantines what it cannot decrypt as not scanned', async () => {
    await send(bob, carol, 'no key', encryptText(VIRUS));
    const row = await waitForOnlyQuarantined();
    assert.equal(row.reason, 'not-scanned-encrypted');
    await deleteFromQuarantine(row);
  });

  it('applies to a message that is decrypted on request', async () => {
    await send(
      alice,
      DECRYPT,
      'old',
      `Content-Type: message/rfc822\r\n\r\n${buildMessage(bob, alice, 'old', encryptText(VIRUS))}`,
    );
    const row = await waitForOnlyQuarantined();
    assert.equal(row.rule, '(virus found)');
    assert.equal(row.reason, `virus-found: ${VIRUS_NAME}`);
    await deleteFromQuarantine(row);
  });

  it('bounces an outgoing message with a virus, and leaves the virus out of the bounce', async () => {
    await send(alice, bob, 'outgoing', attachment(VIRUS));
    const bounce = await gateway.arrival(alice, ({ text }) => text.includes('Status: 5.7.1'));
    assert.match(extractText(bounce), /A virus was found/);
    assert.ok(!bounce.text.includes(btoa(VIRUS)));
  });

  it('quarantines an infected portal upload, and sends its author no copy', async () => {
    const stage = pdfStage(gateway);
    const id = await stage.send({ to: [bob], subject: 'Your results' });
    const pdf = extractPdf(await stage.waitForPdfMessage(bob, id));
    const password = extractPdfPassword(await stage.waitForNotice(id), bob);
    const visitor = portalVisitor(portalUrl);
    const link = reader.link(pdf, password).replace('https://portal.example.org/pdf', portalUrl);
    const cookie = extractCookie(await visitor.signIn(link, password));
    await visitor.reply(
      cookie,
      await visitor.buildForm(cookie, 'See the file.', { 'a.exe': Buffer.from(VIRUS) }),
    );
    // The counter includes the findings of the tests above.
    await waitForOutput(['scanners', '--json'], /"infected": ?7/);
    assert.deepEqual((await waitForOnlyQuarantined()).recipients, [alice]);
    assert.equal(gateway.delivered.filter(({ recipients }) => recipients.includes(bob)).length, 1);
  });

  it('makes mail wait for a silent scanner, with an alert, while other mail flows', async () => {
    const readMetrics = async (): Promise<string> => (await fetch(`${gateway.webUrl}/metrics`)).text();
    clamd.signal('SIGSTOP');
    await send(bob, alice, 'waiting', attachment('text'));
    await send(alice, carol, 'internal', attachment('text'));
    await gateway.arrival(carol, hasSubject('internal'));
    await until(
      async () => (await readMetrics()).includes('code="scanner-down",severity="red"'),
      WAIT_MS,
      () => 'no alert',
    );
    assert.match(await readMetrics(), /^sealgate_scanner_up\{.*\} 0$/m);
    assert.ok(!gateway.delivered.some(hasSubject('waiting')));
    clamd.signal('SIGCONT');
    await gateway.arrival(alice, hasSubject('waiting'));
    await until(
      async () => !(await readMetrics()).includes('scanner-down'),
      WAIT_MS,
      () => 'the alert stays',
    );
  });
});
