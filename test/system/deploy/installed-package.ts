/**
 * Sealgate installed with npm into an empty folder.
 *
 * It runs as a user who does not own the program folder and has no npm on the path, so nothing can be installed or
 * built at startup.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import type { MailboxMessage, MailboxRow } from '#node/admin/features/mail/demo/mailbox-service.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { runTryOut, type TryOut } from '#test/support/e2e/demo-gateway.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const NOBODY = 65_534;
const ARRIVAL_MS = 120_000;
const RECIPIENT = 'erin@openssl.example';
const MAIL =
  `From: Alice <alice@example.org>\r\nTo: ${RECIPIENT}\r\nSubject: Results\r\n` +
  'Message-ID: <results@example.org>\r\nMIME-Version: 1.0\r\nContent-Type: text/plain\r\n\r\nall is well\r\n';

export const folder = mkdtempSync(join(tmpdir(), 'sealgate-package-'));
after(() => rmSync(folder, { recursive: true, force: true }));
const path = join(folder, 'bin');
chmodSync(folder, 0o755);
mkdirSync(path);

/** The tests' own environment would affect the npm that they start. */
export const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/i.test(name))),
  // Without the checkout's Node 24, so that npm and the launcher run on the machine's own Node.js.
  PATH: process.env.PATH?.split(':')
    .filter((entry) => !entry.includes('node_modules'))
    .join(':'),
};
const systemNode = execFileSync('node', ['--print', 'process.execPath'], { encoding: 'utf8', env }).trim();
symlinkSync(systemNode, join(path, 'node'));

export const npm = (cwd: string, ...words: string[]): string =>
  execFileSync('npm', words, { cwd, encoding: 'utf8', env, stdio: ['ignore', 'pipe', 'pipe'] });
export const install = (what: string): string =>
  npm(folder, 'install', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error', what);

export async function protectsMail(): Promise<void> {
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
  const program = [join(folder, 'node_modules/.bin/sealgate')];
  await assertProtectsMail(await runTryOut(program, { ...user, cwd: '/', env: { PATH: path } }));
}

/** Opens the admin UI, submits a message, decrypts it with OpenSSL as the external recipient, and removes the gateway. */
export async function assertProtectsMail(gateway: TryOut): Promise<void> {
  const partner = opensslPartner(RECIPIENT);
  try {
    const page = await fetch(gateway.webUrl);
    assert.match(await page.text(), /<script type="module"/);
    const admin = createAdminClient(dataLayout(join(gateway.folder, 'data')));
    const file = { fileName: 'erin.pem', base64: partner.certificate.toString('base64'), password: '' };
    const { entries } = await admin.mutate<ImportReport>('certificates.import', { ...file, reason: 'test' });
    assert.equal(entries[0]?.outcome, 'imported');
    await submit(gateway.insidePort, { from: 'alice@example.org', to: [RECIPIENT], mail: MAIL });
    let rows: readonly MailboxRow[] = [];
    const hasArrived = async (): Promise<boolean> => {
      rows = await admin.query<MailboxRow[]>('mailbox.list');
      return rows.length > 0;
    };
    await until(hasArrived, ARRIVAL_MS, gateway.output);
    const mail = await admin.query<MailboxMessage>('mailbox.get', { id: rows[0]!.id });
    assert.match(mail.source, /smime-type=enveloped-data/);
    const signed = partner.run(['cms', '-decrypt', '-recip', 'cert.pem', '-inkey', 'key.pem'], mail.source);
    assert.match(partner.run(['cms', '-verify', '-noverify'], signed).toString(), /all is well/);
  } finally {
    partner.remove();
    await gateway.remove();
  }
}
