/**
 * No secrets end up in the data folder or in process output. Canaries in messages, passwords, passphrases and keys are
 * sent through every path of a running gateway, and searched for afterwards.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { createPrivateKey, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { decryptKey, readPrivateKey } from 'openpgp';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { freePort } from '#test/support/free-port.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import {
  extractPdf,
  extractPdfPassword,
  extractText,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { alice, bob, getStatus, pkcs7, type ThreatStage, threatStage } from './threat-stage.ts';

const dora = 'dora@example.org';
const emil = 'emil@example.org';
const unreachableRecipient = 'frida@down.example';
const PUBLIC_PORTAL_URL = 'https://portal.example.org';
const QUEUE_TIMEOUT_MS = 20_000;
const LARGE_BYTES = 5 * 1024 * 1024; // Larger than the in-memory limit, so that the message goes through a file.

let stage: ThreatStage;
let portalUrl: string;
let gnupg: GnupgPartner;
let openssl: OpensslPartner;
/** The bytes that must not appear anywhere, by name. */
const canaries = new Map<string, Buffer>();

/** A word that cannot occur by chance. */
function plantCanary(name: string): string {
  const word = `canary-${name}-${randomBytes(12).toString('hex')}`;
  canaries.set(name, Buffer.from(word));
  return word;
}

before(async () => {
  const routes = [{ domain: 'down.example', host: '127.0.0.1', port: await freePort(), tls: 'none' }];
  const port = await freePort();
  portalUrl = `http://127.0.0.1:${port}`;
  stage = await threatStage({ portal: { port }, send: { routes, retryAfterMs: [300] } });
  await stage.gateway.admin.mutate('people.addDomain', { domain: 'down.example', reason: 'test' });
  gnupg = gnupgPartner('other@pgp.example');
  openssl = opensslPartner(dora);
});
after(async () => {
  await stage?.remove();
  gnupg?.remove();
  openssl?.remove();
});

async function importFile(fileName: string, file: Buffer, password: string): Promise<ImportReport> {
  const base64 = file.toString('base64');
  return stage.gateway.admin.mutate('certificates.import', { fileName, base64, password, reason: 'test' });
}

/** Registers the secret numbers of an RSA key, which appear in any encoding of it. */
function plantKey(name: string, pem: Buffer): void {
  const jwk = createPrivateKey(pem).export({ format: 'jwk' });
  for (const part of ['d', 'p', 'q'] as const) {
    canaries.set(`${name}.${part}`, Buffer.from(jwk[part] ?? '', 'base64url').subarray(0, 64));
  }
}

/** The raw bytes and their encoded forms, at any alignment. */
function listEncodings(secret: Buffer): Buffer[] {
  const texts = [secret.toString('hex'), secret.toString('hex').toUpperCase()];
  for (const shift of [0, 1, 2]) {
    const base64 = Buffer.concat([Buffer.alloc(shift), secret]).toString('base64');
    const middle = base64.slice(shift === 0 ? 0 : 4, -4).replace(/=+$/, '');
    texts.push(middle, middle.replaceAll('+', '-').replaceAll('/', '_'));
  }
  return [secret, ...texts.map((text) => Buffer.from(text))];
}

/** The names and locations of the canaries found. */
function findLeakedCanaries(): string[] {
  const { root } = stage.gateway.layout;
  const contents: [string, Buffer][] = readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .flatMap((path): [string, Buffer][] => {
      try {
        return [[path.slice(root.length), readFileSync(path)]];
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []; // The file was removed during the search.
        throw error;
      }
    });
  assert.ok(contents.length > 20, 'the data folder was read');
  contents.push(['output', Buffer.from(stage.gateway.output())]);
  const found: string[] = [];
  for (const [name, secret] of canaries) {
    const wanted = listEncodings(secret);
    for (const [path, content] of contents) {
      if (wanted.some((form) => content.includes(form))) found.push(`${name} in ${path}`);
    }
  }
  return found;
}

const textPart = (word: string): string => `Content-Type: text/plain\r\n\r\n${word}\r\n`;

describe('secrets that pass through the gateway', () => {
  it('would be found in base64 at any alignment (a check of the search itself)', () => {
    const secret = randomBytes(40);
    for (const prefix of ['', 'x', 'xy', 'xyz']) {
      const content = Buffer.from(
        Buffer.concat([Buffer.from(prefix), secret, Buffer.from('z')]).toString('base64'),
      );
      assert.ok(listEncodings(secret).some((form) => content.includes(form)));
    }
  });

  it('do not leak from delivered, decrypted, encrypted, large, quarantined or queued messages', async () => {
    const fields = `From: ${bob}\r\nSubject: ${plantCanary('subject')}\r\nX-Note: ${plantCanary('field')}\r\n`;
    await stage.incoming({ id: 'canary-passed', fields, entity: textPart(plantCanary('passed-on')) });
    const decrypted = await stage.incoming({
      id: 'canary-opened',
      entity: pkcs7(stage.encrypt(textPart(plantCanary('opened'))), 'enveloped-data'),
    });
    assert.equal(getStatus(decrypted), 'decrypted');
    const large = `${textPart(plantCanary('large'))}${`${'y'.repeat(70)}\r\n`.repeat(LARGE_BYTES / 72)}`;
    await stage.incoming({ id: 'canary-large', entity: pkcs7(stage.encrypt(large), 'enveloped-data') });
    const outgoingMail = `From: ${alice}\r\nTo: ${bob}\r\nSubject: out\r\nMessage-ID: <canary-out@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\n${plantCanary('encrypted')}\r\n`;
    await submit(stage.gateway.insidePort, { from: alice, to: [bob], mail: outgoingMail });
    await stage.gateway.arrival(bob);

    let deep = textPart(plantCanary('held'));
    for (let i = 0; i < 200; i++) deep = `Content-Type: message/rfc822\r\n\r\n${deep}`;
    const heldMail = `From: ${bob}\r\nTo: ${alice}\r\nSubject: ${plantCanary('held-subject')}\r\nMessage-ID: <canary-held@threats.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMIME-Version: 1.0\r\n${deep}`;
    const reply = await submit(stage.gateway.outsidePort, { from: bob, to: [alice], mail: heldMail });
    await stage.held(/(\S+\.\d+\.[0-9A-Z]{26})/.exec(reply)?.[1] ?? '');

    const queuedMail = `From: ${bob}\r\nTo: ${unreachableRecipient}\r\nSubject: ${plantCanary('queued-subject')}\r\nMessage-ID: <canary-queued@threats.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\n${plantCanary('queued')}\r\n`;
    await until(
      () =>
        submit(stage.gateway.outsidePort, { from: bob, to: [unreachableRecipient], mail: queuedMail }).then(
          () => true,
          () => false,
        ),
      QUEUE_TIMEOUT_MS,
      () => 'the new domain is not accepted',
    );
    await until(
      () => readdirSync(stage.gateway.layout.queueReady).length > 0,
      QUEUE_TIMEOUT_MS,
      () => 'nothing in the queue',
    );
    assert.deepEqual(findLeakedCanaries(), []);
  });

  it('do not leak from imported, generated or exported keys and their passwords', async () => {
    const password = plantCanary('p12-password');
    const pkcs12 = openssl.run([
      'pkcs12',
      '-export',
      '-in',
      'cert.pem',
      '-inkey',
      'key.pem',
      '-passout',
      `pass:${password}`,
    ]);
    plantKey('imported', readFileSync(join(openssl.folder, 'key.pem')));
    const wrong = plantCanary('wrong-password');
    await assert.rejects(importFile('dora.p12', pkcs12, wrong));
    const report = await importFile('dora.p12', pkcs12, password);
    assert.ok(
      report.entries.some(({ what, outcome }) => what === 'private-key' && outcome === 'imported'),
      JSON.stringify(report),
    );

    const passphrase = plantCanary('passphrase');
    gnupg.run([
      '--passphrase',
      passphrase,
      '--quick-generate-key',
      `Emil <${emil}>`,
      'rsa2048',
      'default',
      'never',
    ]);
    const secretKey = gnupg.run(['--passphrase', passphrase, '--armor', '--export-secret-keys', emil]);
    const locked = await readPrivateKey({ armoredKey: secretKey.toString() });
    const unlocked = await decryptKey({ privateKey: locked, passphrase });
    const { d, p } = (unlocked.keyPacket as unknown as { privateParams: { d: Uint8Array; p: Uint8Array } })
      .privateParams;
    canaries.set('openpgp.d', Buffer.from(d).subarray(0, 64));
    canaries.set('openpgp.p', Buffer.from(p).subarray(0, 64));
    const pgp = await importFile('emil.asc', secretKey, passphrase);
    assert.ok(
      pgp.entries.some(({ outcome }) => outcome === 'imported'),
      JSON.stringify(pgp),
    );

    const own = await stage.gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>(
      'certificates.list',
      {
        search: alice,
        kind: 'own',
      },
    );
    const exportPassword = plantCanary('export-password');
    for (const { id, usage } of own.rows) {
      const file = await stage.gateway.admin.mutate<{ base64: string }>('certificates.exportPrivate', {
        id,
        password: exportPassword,
        reason: 'test',
      });
      openssl.file('own.p12', Buffer.from(file.base64, 'base64'));
      const pem = openssl.run([
        'pkcs12',
        '-in',
        'own.p12',
        '-nodes',
        '-nocerts',
        '-passin',
        `pass:${exportPassword}`,
      ]);
      plantKey(`generated-${usage.join('-')}`, pem);
    }
    assert.ok(canaries.size > 20, [...canaries.keys()].join());
    assert.deepEqual(findLeakedCanaries(), []);
  });

  it('do not leak from a PDF message, its passwords or a portal reply', async () => {
    const { gateway } = stage;
    const pdf = pdfStage(gateway);
    await pdf.setPolicy({ portalUrl: PUBLIC_PORTAL_URL, secondFactor: 'mail' });
    const encrypt: RuleSet['rules'][number]['passes'][number]['actions'][number] = {
      do: 'encrypt',
      methods: ['pdf'],
      otherwise: 'hold',
      headers: 'copied',
    };
    await pdf.publish([
      { name: 'incoming', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'nothing' }] }] },
      { name: 'outgoing', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    ]);
    const gina = 'gina@pdf.example';
    const id = await pdf.send({
      to: [gina],
      subject: plantCanary('pdf-subject'),
      body: plantCanary('pdf-body'),
    });
    const pdfPassword = extractPdfPassword(await pdf.waitForNotice(id), gina);
    canaries.set('pdf-password', Buffer.from(pdfPassword));
    const reader = pdfPartner();
    const link = reader
      .link(extractPdf(await pdf.waitForPdfMessage(gina, id)), pdfPassword)
      .replace(PUBLIC_PORTAL_URL, portalUrl);
    reader.remove();
    const post = (path: string, body: URLSearchParams | FormData, cookie = ''): Promise<Response> =>
      fetch(`${portalUrl}/${path}`, { method: 'POST', redirect: 'manual', headers: { cookie }, body });
    await fetch(link, { method: 'POST', body: new URLSearchParams({ password: plantCanary('pdf-wrong') }) });
    const response = await fetch(link, {
      method: 'POST',
      body: new URLSearchParams({ password: pdfPassword }),
    });
    const pending = /name="pending" value="([^"]+)"/.exec(await response.text())?.[1] ?? '';
    const code = /(\d{4} \d{4})/.exec(
      extractText(await gateway.arrival(gina, (m) => !m.text.includes('application/pdf'))),
    )?.[1];
    const signedIn = await post('code', new URLSearchParams({ pending, code: code ?? '' }));
    const cookie = (signedIn.headers.get('set-cookie') ?? '').split(';')[0] ?? '';
    canaries.set('portal-session', Buffer.from(cookie.slice(cookie.indexOf('=') + 1, 80)));
    const page = await (await fetch(`${portalUrl}/reply`, { headers: { cookie } })).text();
    const field = (name: string): string =>
      new RegExp(`name="${name}" value="([^"]+)"`).exec(page)?.[1] ?? '';
    const form = new FormData();
    for (const name of ['token', 'submission']) form.set(name, field(name));
    form.set('message', plantCanary('portal-answer'));
    form.append('file', new Blob([plantCanary('portal-file')]), `${plantCanary('portal-name')}.txt`);
    assert.equal((await post('reply', form, cookie)).headers.get('location'), './sent');
    await gateway.arrival(alice, (m) => m.sender === gina);
    const chosen = plantCanary('pdf-chosen');
    const change = new URLSearchParams({ token: field('token'), password: chosen, again: chosen });
    assert.equal((await post('password', change, cookie)).status, 200);
    assert.deepEqual(findLeakedCanaries(), []);
  });

  it('include the initial administrator password, which is printed but not stored', () => {
    const printed = /password (\S+) \(shown only now\)/.exec(stage.gateway.output())?.[1];
    assert.ok(printed);
    canaries.set('first-password', Buffer.from(printed));
    assert.deepEqual(findLeakedCanaries(), ['first-password in output']);
  });

  it('do not leak at a clean shutdown', async () => {
    await stage.gateway.stop();
    canaries.delete('first-password');
    assert.deepEqual(findLeakedCanaries(), []);
  });
});
