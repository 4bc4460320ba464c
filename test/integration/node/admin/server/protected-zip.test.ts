/** Password-protected ZIP files, as the real Info-ZIP and 7-Zip write them. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { readZipFiles, type ZipFile } from '#node/admin/features/pki/imports/zip-entries.ts';
import { seededRandom } from '#test/support/fault/seeded-random.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-zip-'));
after(() => rmSync(folder, { recursive: true }));

const FILES: Record<string, Buffer> = {
  'empty.pem': Buffer.alloc(0),
  'stored.p12': randomBytes(5001),
  'text.pem': Buffer.from('-----BEGIN CERTIFICATE-----\n'.repeat(300)),
};
for (const [name, bytes] of Object.entries(FILES)) writeFileSync(join(folder, name), bytes);

function createZip(command: string, names = Object.keys(FILES).join(' ')): Buffer {
  rmSync(join(folder, 'out.zip'), { force: true });
  execFileSync('bash', ['-c', `${command} out.zip ${names}`], { cwd: folder, stdio: 'ignore' });
  return readFileSync(join(folder, 'out.zip'));
}
const read = (zip: Buffer, ...passwords: string[]): Promise<ZipFile[]> =>
  Array.fromAsync(readZipFiles(zip, () => passwords));
const contentsByName = (files: ZipFile[]) =>
  Object.fromEntries(files.map(({ name, bytes }) => [name, bytes]));

const COMMANDS = [
  'zip -P secret',
  'zip -fz -P secret',
  ...['ZipCrypto', 'AES128', 'AES192', 'AES256'].map((cipher) => `7z a -tzip -mem=${cipher} -psecret`),
];

for (const command of COMMANDS) {
  it(`opens the output of ${command} with the right password only`, async () => {
    const zip = createZip(command);
    assert.deepEqual(contentsByName(await read(zip, 'wrong', 'secret')), FILES);
    for (const { problem } of await read(zip)) assert.match(problem, /enter its password/);
    // Of this many, some pass ZipCrypto's one-byte check.
    const wrongPasswords = Array.from({ length: command.includes('AES') ? 3 : 2000 }, (_, i) => `wrong ${i}`);
    for (const { problem } of (await read(zip, ...wrongPasswords)).slice(1))
      assert.match(problem, /is incorrect/);
  });
}

it('accepts a password in UTF-8 and in the code pages of Windows', async () => {
  for (const bytes of ['Gr\\xc3\\xbc\\xc3\\x9fe', 'Gr\\xfc\\xdfe', 'Gr\\x81\\xe1e'])
    assert.deepEqual(contentsByName(await read(createZip(`zip -P $'${bytes}'`), 'Grüße')), FILES, bytes);
});

it('opens a nested ZIP file with its own password', async () => {
  writeFileSync(join(folder, 'inner.zip'), createZip('zip -P inner', 'text.pem'));
  const zip = createZip('7z a -tzip -mem=AES256 -pouter', 'inner.zip');
  const files = readZipFiles(zip, (_, archive) => [archive === 'inner.zip' ? 'inner' : 'outer']);
  assert.deepEqual(contentsByName(await Array.fromAsync(files)), { 'inner.zip/text.pem': FILES['text.pem'] });
});

it('reports that a compression method is not supported', async () => {
  const [file] = await read(createZip('7z a -tzip -mm=BZip2 -mem=AES256 -psecret', 'text.pem'), 'secret');
  assert.match(file?.problem ?? '', /compression method is not supported/);
});

it("reports that a file uses PKWARE's strong encryption", async () => {
  const zip = createZip('zip -P secret', 'text.pem');
  zip[zip.lastIndexOf('PK\x01\x02', undefined, 'latin1') + 8]! |= 0x40; // APPNOTE 4.4.4, bit 6.
  assert.match((await read(zip, 'secret'))[0]?.problem ?? '', /^it uses PKWARE's strong encryption/);
});

it('rejects an encrypted ZIP bomb, even if it understates its size', async () => {
  writeFileSync(join(folder, 'bomb'), Buffer.alloc(11 * 1024 * 1024));
  const zip = createZip('zip -P secret', 'bomb');
  assert.match((await read(zip, 'secret'))[0]?.problem ?? '', /larger than 10 MB/);
  zip.writeUInt32LE(1000, zip.lastIndexOf('PK\x01\x02', undefined, 'latin1') + 24);
  assert.match((await read(zip, 'secret'))[0]?.problem ?? '', /damaged/);
});

it('stops at 256 MB in total, and says so', async () => {
  writeFileSync(join(folder, 'large'), Buffer.alloc(10 * 1024 * 1024));
  const zip = createZip('for i in $(seq 30); do ln -f large large$i; done; zip -1 -P secret', 'large[0-9]*');
  const problems: string[] = [];
  for await (const { problem } of readZipFiles(zip, () => ['secret'])) problems.push(problem);
  assert.equal(problems.length, 26); // 25 files of 10 MB fit, and the next one is reported.
  assert.match(problems.at(-1) ?? '', /256 MB unpacked/);
});

it('never throws on a damaged file, and never returns altered content', async () => {
  const random = seededRandom(34);
  const randomBelow = (limit: number): number => Math.floor(random() * limit);
  for (const command of ['zip -P secret', '7z a -tzip -mem=AES256 -psecret']) {
    const zip = createZip(command, 'text.pem');
    for (let round = 0; round < 300; round++) {
      const damaged = Buffer.from(zip);
      damaged[randomBelow(zip.length)]! ^= 1 << randomBelow(8);
      for (const { bytes, problem } of await read(damaged, 'secret'))
        assert.ok(bytes === null ? problem !== '' : bytes.equals(FILES['text.pem']!), `${command}, ${round}`);
    }
  }
});
