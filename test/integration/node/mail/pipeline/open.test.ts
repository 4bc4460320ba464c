/** The content and the status of a message whose opaque signature the gateway unwraps. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import type { ClassifiedMail, MessageVersion } from '#domain/mail/stages.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { decryptMessage } from '#node/mail/pipeline/decrypt/decrypt.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
let folder: string;
const openssl = (...args: string[]): Buffer => execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' });

before(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-open-'));
  const names = ['-subj', '/CN=Bob', '-addext', `subjectAltName=email:${bob}`];
  openssl(
    'req',
    '-x509',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-keyout',
    'key.pem',
    '-out',
    'cert.pem',
    ...names,
  );
});
after(() => rmSync(folder, { recursive: true, force: true }));

/** As Alice gets it: opaque-signed by Bob, whose certificate is trusted. */
async function verifyAndUnwrap(entity: string): Promise<MessageVersion> {
  writeFileSync(join(folder, 'entity'), entity);
  const form = ['-binary', '-nodetach', '-outform', 'DER'];
  const der = openssl('cms', '-sign', '-in', 'entity', '-signer', 'cert.pem', '-inkey', 'key.pem', ...form);
  const base64 = der.toString('base64').replace(/.{76}/g, '$&\r\n');
  const fields = `From: ${bob}\r\nSubject: outer\r\nContent-Type: application/pkcs7-mime; smime-type=signed-data\r\nContent-Transfer-Encoding: base64\r\n`;
  const octets = toOctets(Buffer.from(`${fields}\r\n${base64}\r\n`));
  const parsed = parseMime(octets);
  assert.ok(parsed.kind === 'continue');
  const session = { receivedAtMs: 0 };
  const rest = { header: { session }, facts: { zone: 'outside' }, from: bob };
  const message = { octets, entity: parsed.value, ...rest } as unknown as ClassifiedMail;
  const recipient = { address: alice, isInternal: true, decryptCertificates: [], decryptOpenPgp: [] };
  const identity = { name: 'Bob', addresses: [bob], fingerprint: 'f', issuer: null, claimedAtMs: null };
  const ports = {
    settings: { layout: { scratch: folder } },
    callMain: async () => ({ problem: null, identity }),
  };
  const facts = { recipients: [recipient] } as unknown as FactsResponse;
  const version = (
    await decryptMessage(message, facts, () => ({}), ports as unknown as PipelinePorts)
  ).versions.get(alice);
  assert.ok(version);
  return version;
}

const getText = (version: MessageVersion): string => Buffer.concat([...version.octets.chunks()]).toString();

describe('an unwrapped opaque-signed message', () => {
  it('has only CRLF line endings, whatever the signed content had', async () => {
    const version = await verifyAndUnwrap('Content-Type: text/plain\r\n\r\none\n.\nMAIL FROM:<x>\rtwo\r\n');
    assert.ok(version.isUnwrapped);
    assert.match(getText(version), /\r\n\r\none\r\n\.\r\nMAIL FROM:<x>\r\ntwo\r\n$/);
    assert.equal(version.octets.slice(version.entity.bodyStart, version.entity.end)[3], 0x0d);
  });

  it('has a valid signature if the signer, the outer From and the inner From agree', async () => {
    const { verdict } = await verifyAndUnwrap(
      `From: ${bob}\r\nContent-Type: text/plain; hp="clear"\r\n\r\nhello\r\n`,
    );
    assert.equal(verdict.signature, 'valid');
    assert.equal(verdict.problem, null);
  });

  for (const [name, innerFields] of Object.entries({
    'a different inner From': 'From: director@partner.example',
    'a second inner From': `From: ${bob}\r\nFrom: director@partner.example`,
  })) {
    it(`has no valid signature with ${name}`, async () => {
      const version = await verifyAndUnwrap(
        `${innerFields}\r\nContent-Type: text/plain; hp="clear"\r\n\r\nhello\r\n`,
      );
      assert.equal(version.verdict.signature, 'not-verified');
      assert.equal(version.verdict.problem, 'address-mismatch');
      assert.ok(!getText(version).includes('director@'));
    });
  }
});
