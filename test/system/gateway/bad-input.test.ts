/**
 * Bad input to a running gateway. Each case must give the right person a clear error, lose nothing and crash nothing.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';
import {
  alice,
  bob,
  getStatus,
  multipartSigned,
  pkcs7,
  shownText,
  type ThreatStage,
  threatStage,
} from './threat-stage.ts';

const PART = 'Content-Type: text/plain\r\n\r\nhello\r\n';
const WAIT_MS = 20_000;
let stage: ThreatStage;

before(async () => {
  stage = await threatStage();
});
after(() => stage?.remove());

function importFile(fileName: string, file: Buffer, password = ''): Promise<ImportReport> {
  const base64 = file.toString('base64');
  return stage.gateway.admin.mutate('certificates.import', { fileName, base64, password, reason: 'test' });
}

const openssl = (...args: string[]): Buffer => stage.partner.run(args);
const readPartnerFile = (name: string): Buffer => readFileSync(join(stage.partner.folder, name));

/** Creates a self-signed certificate `<name>.pem`. With 0 days, it expires immediately. */
function createCertificate(name: string, extension: string, days: number): void {
  const usage = 'basicConstraints=critical,CA:FALSE\nkeyUsage=critical,digitalSignature,keyEncipherment';
  stage.partner.file(`${name}.ext`, `${usage}\n${extension}\n`);
  openssl(
    'req',
    '-new',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-keyout',
    'odd.key',
    '-out',
    'odd.csr',
    '-subj',
    `/CN=${name}`,
  );
  const files = ['-in', 'odd.csr', '-signkey', 'odd.key', '-extfile', `${name}.ext`, '-out', `${name}.pem`];
  openssl('x509', '-req', '-days', String(days), ...files);
}

/** PKCS#12 with the password `right-one`. */
function exportBobsPkcs12(): Buffer {
  const options = ['-in', 'cert.pem', '-inkey', 'key.pem', '-passout', 'pass:right-one'];
  return openssl('pkcs12', '-export', ...options);
}

describe('an import', () => {
  it('rejects an unreadable PKCS#12 file', async () => {
    await assert.rejects(
      importFile('broken.p12', Buffer.concat([Buffer.from('3082', 'hex'), randomBytes(900)]), 'x'),
    );
    const whole = exportBobsPkcs12();
    await assert.rejects(importFile('cut.p12', whole.subarray(0, whole.length - 200), 'right-one'));
    await assert.rejects(importFile('empty.p12', Buffer.from('0'), ''));
  });

  it('reports a wrong password, and a missing one', async () => {
    const whole = exportBobsPkcs12();
    await assert.rejects(importFile('bob.p12', whole, 'wrong-one'), /password/i);
    await assert.rejects(importFile('bob.p12', whole), /password/i);
  });

  it('warns that a certificate without an address will not be used', async () => {
    createCertificate('noaddress', 'extendedKeyUsage=emailProtection', 30);
    const report = await importFile('noaddress.pem', readPartnerFile('noaddress.pem'));
    assert.match(report.entries[0]?.note ?? '', /address/i, JSON.stringify(report));
  });

  it('reports an expired certificate and never uses it', async () => {
    const address = 'late@partner.example';
    createCertificate('expired', `subjectAltName=email:${address}`, 0);
    const end = new X509Certificate(readPartnerFile('expired.pem')).validToDate.getTime();
    await until(
      () => Date.now() > end + 1000,
      WAIT_MS,
      () => 'still valid',
    );
    const report = await importFile('expired.pem', readPartnerFile('expired.pem'));
    assert.match(report.entries[0]?.note ?? '', /expired/i, JSON.stringify(report));
    const mail = `From: ${alice}\r\nTo: ${address}\r\nSubject: late\r\nMessage-ID: <late@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nfor late\r\n`;
    await submit(stage.gateway.insidePort, { from: alice, to: [address], mail });
    const bounce = await stage.gateway.arrival(alice, (m) => m.text.includes(address));
    assert.match(bounce.text, /^Status: 5\.7\.3/m);
    assert.ok(!shownText(bounce).includes('for late'));
    assert.ok(!stage.gateway.delivered.some((m) => m.recipients.includes(address)));
  });

  it('lists an unverified certificate in import-many, and imports it only after confirmation at the terminal', () => {
    createCertificate('stranger', 'subjectAltName=email:stranger@partner.example', 30);
    const fingerprint = new X509Certificate(readPartnerFile('stranger.pem')).fingerprint256
      .replaceAll(':', '')
      .toLowerCase();
    const typeAtTerminal =
      'import os, pty, subprocess, sys; keys, tty = pty.openpty(); os.write(keys, sys.argv[1].encode()); subprocess.run(sys.argv[2:], stdin=tty, stderr=1)';
    const args = [
      PROGRAM,
      'certs',
      'import-many',
      join(stage.partner.folder, 'stranger.pem'),
      '--config',
      stage.gateway.settingsFile,
    ];
    const runWithInput = (answer: string, ...more: string[]): string =>
      spawnSync('python3', ['-c', typeAtTerminal, `${answer}\n`, process.execPath, ...args, ...more], {
        encoding: 'utf8',
      }).stdout;
    assert.match(runWithInput('y', '--look'), new RegExp(`${fingerprint}.*Nothing was imported`, 's'));
    assert.match(runWithInput('n'), new RegExp(`${fingerprint}.*1 new.*Import these\\? \\[y/N\\] $`, 's'));
    assert.match(runWithInput('y'), /1 new.*1 imported/s);
    const script = spawnSync(process.execPath, args, { encoding: 'utf8' });
    assert.equal(script.stdout, '1 file: 0 imported, 1 already known, 0 refused\n');
  });

  it('rejects a text file that contains no key or certificate', async () => {
    await assert.rejects(importFile('notes.txt', Buffer.from('Dear operator, here is nothing.')));
  });
});

describe('an unreadable message', () => {
  it('is delivered if its CMS is truncated, with a status that says it was not decrypted or not verified', async () => {
    const whole = stage.encrypt(PART);
    for (const bytes of [10, 60, Math.floor(whole.length / 2), whole.length - 1]) {
      const mail = await stage.incoming({
        id: `cut-${bytes}`,
        entity: pkcs7(whole.subarray(0, bytes), 'enveloped-data'),
      });
      assert.equal(getStatus(mail), 'not-opened', `${bytes} bytes`);
    }
    const signature = stage.sign(PART, []);
    const mail = await stage.incoming({
      id: 'cut-signature',
      entity: multipartSigned(PART, signature.subarray(0, signature.length - 40)),
    });
    assert.equal(getStatus(mail), 'not-verified');
    assert.match(mail.text, /hello/);
  });

  it('is reported if it uses an unknown cipher or digest', async () => {
    const replaceOid = (der: Buffer, from: string, to: string): Buffer => {
      const offset = der.indexOf(Buffer.from(from, 'hex'));
      assert.ok(offset > 0);
      const out = Buffer.from(der);
      Buffer.from(to, 'hex').copy(out, offset);
      return out;
    };
    const aes256CbcOid = '060960864801650304012a';
    const sha256Oid = '0609608648016503040201';
    const cipher = replaceOid(stage.encrypt(PART), aes256CbcOid, '06096086480165030401ff');
    const undecrypted = await stage.incoming({
      id: 'unknown-cipher',
      entity: pkcs7(cipher, 'enveloped-data'),
    });
    assert.equal(getStatus(undecrypted), 'not-opened');
    let signature = stage.sign(PART, []);
    for (let i = 0; i < 2; i++) signature = replaceOid(signature, sha256Oid, '06096086480165030402ee');
    const unverified = await stage.incoming({
      id: 'unknown-digest',
      entity: multipartSigned(PART, signature),
    });
    assert.equal(getStatus(unverified), 'not-verified');
    assert.match(unverified.text, /hello/);
  });

  it('is delivered or quarantined if its MIME is malformed, and never lost', async () => {
    const broken = {
      'no-boundary': 'Content-Type: multipart/mixed\r\n\r\n--x\r\n\r\nhello\r\n',
      unclosed:
        'Content-Type: multipart/mixed; boundary=x\r\n\r\n--x\r\nContent-Type: text/plain\r\n\r\nhello',
      'no-type': 'Content-Type: /;;;=\r\n\r\nhello\r\n',
      'bad-base64': 'Content-Type: text/plain\r\nContent-Transfer-Encoding: base64\r\n\r\n!!!hello???\r\n',
      'header-only': 'X-Last: hello\r\n',
      nul: 'Content-Type: text/plain\r\n\r\nhel\0lo\r\n',
      'wrong-fields': ': no name\r\nno colon at all\r\n\r\nhello\r\n',
      'pgp-one-part':
        'Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=x\r\n\r\n--x\r\n\r\nhello\r\n--x--\r\n',
      'signed-one-part': 'Content-Type: multipart/signed; boundary=x\r\n\r\n--x\r\n\r\nhello\r\n--x--\r\n',
    };
    for (const [name, entity] of Object.entries(broken)) {
      const id = `broken-${name}`;
      const mail = `From: ${bob}\r\nTo: ${alice}\r\nSubject: ${id}\r\nMessage-ID: <${id}@threats.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMIME-Version: 1.0\r\n${entity}`;
      const reply = await submit(stage.gateway.outsidePort, { from: bob, to: [alice], mail });
      const spoolId = /(\S+\.\d+\.[0-9A-Z]{26})/.exec(reply)?.[1] ?? '';
      assert.match(await stage.waitForOutcome(id, spoolId), /^delivered$|^malformed|^too-complex/, name);
    }
    assert.doesNotMatch(stage.gateway.output(), /process ended|worker failed while processing/);
  });
});

describe('an invalid configuration', () => {
  const startWith = (config: string): { status: number | null; text: string } => {
    const file = join(stage.gateway.folder, 'wrong.yaml');
    writeFileSync(file, config);
    const end = spawnSync(process.execPath, [PROGRAM, 'start', '--config', file], {
      encoding: 'utf8',
      timeout: WAIT_MS,
    });
    return { status: end.status, text: end.stderr };
  };

  it('is reported with its file and line, and nothing starts', () => {
    const unknownKey = startWith('node: test-gateway\nreceive:\n  listenerz: []\n');
    assert.equal(unknownKey.status, 2);
    assert.match(unknownKey.text, /wrong\.yaml:3: .*unknown key 'listenerz'/);
    const invalidValue = startWith('node: test-gateway\nweb:\n  address: 127.0.0.1\n  port: http\n');
    assert.equal(invalidValue.status, 2);
    assert.match(invalidValue.text, /wrong\.yaml:4: web\.port/);
    const invalidSyntax = startWith('node: test-gateway\nweb: {\n');
    assert.equal(invalidSyntax.status, 2);
    assert.match(invalidSyntax.text, /wrong\.yaml:\d+: /);
  });
});

describe('a message that no rule matches', () => {
  it('is bounced without details', async () => {
    const { admin } = stage.gateway;
    const readPolicyVersion = async (): Promise<number> =>
      (await admin.query<{ version: number }>('policy.state')).version;
    const rules = [
      {
        name: 'Incoming',
        when: { direction: 'incoming' },
        passes: [{ actions: [{ do: 'decrypt' }, { do: 'verify', tagSubject: false }] }],
      },
    ];
    await admin.mutate('policy.saveDraft', {
      book: { version: 1, commands: {}, rules },
      version: await readPolicyVersion(),
    });
    await admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
    const mail = `From: ${alice}\r\nTo: ${bob}\r\nSubject: no rule\r\nMessage-ID: <norule@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nwithout a rule\r\n`;
    await submit(stage.gateway.insidePort, { from: alice, to: [bob], mail });
    const bounce = await stage.gateway.arrival(alice, (m) => m.text.includes('norule@example.org'));
    assert.match(bounce.text, /^Status: 5\.7\.1/m);
    assert.ok(!shownText(bounce).includes('without a rule'));
    assert.doesNotMatch(shownText(bounce), /no-rule|rule (book|set)/i);
  });
});
