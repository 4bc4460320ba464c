/** An extension adds ciphers that interoperate with OpenSSL. One that is broken, or is not the trusted file, prevents start-up. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { chooseEncryptionAlgorithms } from '#node/formats/crypto/cms/choose-algorithms.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { decryptEnvelopedData } from '#node/formats/crypto/cms/open-envelope.ts';
import { findProfileCapabilities } from '#node/formats/crypto/cms/sending-profiles.ts';
import { checkExtensions } from '#node/formats/extensions/check-extensions.ts';
import { loadExtensions } from '#node/formats/extensions/load-extensions.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';

const EXAMPLE = fileURLToPath(new URL('../../../../../docs/examples/more-ciphers.mjs', import.meta.url));
const CONTENT = Buffer.from(`Content-Type: text/plain\r\n\r\n${'hello '.repeat(500)}\r\n`);
const extension = (file: string) => ({
  file,
  sha256: createHash('sha256').update(readFileSync(file)).digest('hex'),
});

describe('the extension that the documentation shows', () => {
  const users = new CmsUsers();
  before(() => loadExtensions([extension(EXAMPLE)]));

  const openssl = (args: readonly string[], input: Buffer): Buffer =>
    execFileSync('openssl', ['cms', '-binary', ...args], { cwd: users.folder, input });
  const envelopeFor = (profile: 'own-camellia' | 'own-chacha'): Buffer => {
    const { certificate } = users.person('rsa-2048');
    const sending = chooseEncryptionAlgorithms([
      { certificate, capabilities: findProfileCapabilities(profile) },
    ]);
    const envelope = createEnvelope({ sizeBytes: CONTENT.length, chunks: () => [CONTENT] }, sending);
    return Buffer.concat([...envelope.chunks()]);
  };
  const tryDecrypt = (cms: Buffer) =>
    decryptEnvelopedData({
      cms: () => [cms],
      keys: [{ keyId: 'rsa-2048', certificate: users.person('rsa-2048').certificate }],
      port: users.port,
      weakCiphers: [],
    });
  const decrypt = async (cms: Buffer): Promise<{ algorithms: readonly string[]; content: Buffer }> => {
    const { algorithms, outcome, content } = await tryDecrypt(cms);
    assert.equal(outcome, 'opened');
    return { algorithms, content: toBuffer(content!) };
  };

  it('exchanges Camellia messages with OpenSSL in both directions', async () => {
    const cms = envelopeFor('own-camellia');
    const recipient = ['-recip', 'rsa-2048.pem', '-inkey', 'rsa-2048.key'];
    assert.deepEqual(openssl(['-decrypt', '-inform', 'DER', ...recipient], cms), CONTENT);
    assert.match(
      openssl(['-cmsout', '-print', '-noout', '-inform', 'DER'], cms).toString(),
      /camellia-256-cbc/,
    );
    const fromOpenssl = openssl(['-encrypt', '-outform', 'DER', '-camellia256', 'rsa-2048.pem'], CONTENT);
    assert.deepEqual(await decrypt(fromOpenssl), {
      algorithms: ['Camellia-256-CBC', 'RSA'],
      content: CONTENT,
    });
  });

  it('encrypts with ChaCha20-Poly1305 (RFC 8103), and detects a changed byte', async () => {
    const cms = envelopeFor('own-chacha');
    assert.deepEqual((await decrypt(cms)).content, CONTENT);
    const changed = Buffer.from(cms);
    changed[cms.length - 100] = changed[cms.length - 100]! ^ 1;
    assert.equal((await tryDecrypt(changed)).outcome, 'failed');
  });
});

describe('the start-up check of an extension', () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'sealgate-extension-'));
  });
  after(() => rmSync(folder, { recursive: true }));

  const loadSource = (source: string, change: object = {}): void => {
    const file = join(folder, 'mine.mjs');
    writeFileSync(file, source);
    const extensions = [{ ...extension(file), ...change }];
    const yaml = join(folder, 'sealgate.yaml');
    writeFileSync(yaml, `extensions:\n  - file: mine.mjs\n    sha256: x\n`);
    checkExtensions({ ...settingsSchema.parse({ extensions }), file: yaml });
  };
  const example = readFileSync(EXAMPLE, 'utf8');

  it('accepts the documented example', () => assert.doesNotThrow(() => loadSource(example)));
  for (const [fault, source, message] of [
    [
      'an error in its source',
      'export default {',
      /sealgate\.yaml:2: extensions\.0: .*mine\.mjs: Unexpected/,
    ],
    ['a missing default export', 'export const version = 1;', /its default export is wrong/],
    ['an import of another file', `import './other.mjs';\n${example}`, /mine\.mjs: .*other\.mjs/],
    [
      'an attempt to read files',
      `import { readFileSync } from 'node:fs'; readFileSync('/etc/passwd');\n${example}`,
      /restricted/,
    ],
    [
      'a cipher with the wrong key length',
      example.replaceAll("'camellia-256-cbc'", "'camellia-128-cbc'"),
      /Camellia-256-CBC fails: Invalid key length/,
    ],
    [
      'a cipher that is already built in',
      example.replace('1.2.392.200011.61.1.1.1.4', '2.16.840.1.101.3.4.1.42'),
      /.* is already built in/,
    ],
  ] as const)
    it(`rejects ${fault}`, () => assert.throws(() => loadSource(source), message));
  it('rejects a checksum that differs from the settings', () =>
    assert.throws(
      () => loadSource(example, { sha256: '0'.repeat(64) }),
      /its SHA-256 is [0-9a-f]{64}, which does not match/,
    ));
});
