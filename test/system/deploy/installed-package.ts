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
import { dataLayout } from '#node/platform/config/layout.ts';
import { runTryOut } from '#test/support/e2e/demo-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const NOBODY = 65_534;
const ARRIVAL_MS = 120_000;
const MAIL =
  'From: Alice <alice@example.org>\r\nTo: bob@partner.example\r\nSubject: Results\r\n' +
  'Message-ID: <results@example.org>\r\nMIME-Version: 1.0\r\nContent-Type: text/plain\r\n\r\nall is well\r\n';

export const folder = mkdtempSync(join(tmpdir(), 'sealgate-package-'));
after(() => rmSync(folder, { recursive: true, force: true }));
const path = join(folder, 'bin');
chmodSync(folder, 0o755);
mkdirSync(path);
symlinkSync(process.execPath, join(path, 'node'));

/** The tests' own environment would affect the npm that they start. */
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith('npm_')),
);
export const npm = (cwd: string, ...words: string[]): string =>
  execFileSync('npm', words, { cwd, encoding: 'utf8', env, stdio: ['ignore', 'pipe', 'pipe'] });
export const install = (what: string): string =>
  npm(folder, 'install', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error', what);

/** Starts the gateway, opens the admin UI, submits a message and reads it as the external recipient. */
export async function protectsMail(): Promise<void> {
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
  const program = [join(folder, 'node_modules/.bin/sealgate')];
  const gateway = await runTryOut(program, { ...user, cwd: '/', env: { PATH: path } });
  try {
    const page = await fetch(gateway.webUrl);
    assert.match(await page.text(), /<script type="module"/);
    await submit(gateway.insidePort, { from: 'alice@example.org', to: ['bob@partner.example'], mail: MAIL });
    const admin = createAdminClient(dataLayout(join(gateway.folder, 'data')));
    let rows: readonly MailboxRow[] = [];
    const arrived = async (): Promise<boolean> => {
      rows = await admin.query<MailboxRow[]>('mailbox.list');
      return rows.length > 0;
    };
    await until(arrived, ARRIVAL_MS, gateway.output);
    const mail = await admin.query<MailboxMessage>('mailbox.get', { id: rows[0]!.id });
    assert.match(mail.source, /smime-type=enveloped-data/);
    assert.match(mail.reading.text, /all is well/);
  } finally {
    await gateway.remove();
  }
}
