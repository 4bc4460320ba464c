/** Writing and reading encrypted decision records. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, beforeEach, describe, it } from 'node:test';
import { listRecordFiles, readRecordLines } from '#node/storage/decisions/record-file.ts';
import {
  createRecordWriter,
  expireRecords,
  type RecordWriter,
} from '#node/storage/decisions/record-writer.ts';
import {
  exportRawPublicKey,
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
} from '#node/storage/spool/sealed-box.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const key = importBoxPrivateKey(newBoxKey().privateKey);
const openBox = async (box: Uint8Array): Promise<Uint8Array> => openWithPrivateKey(key, box);

const root = mkdtempSync(join(tmpdir(), 'sealgate-records-'));
after(() => rmSync(root, { recursive: true }));

let folder: string;
let nowMs: number;
let errors: string[];
beforeEach(() => {
  folder = join(mkdtempSync(join(root, 'one-')), 'records');
  nowMs = 1_900_000_000_000;
  errors = [];
  writeFileSync(join(root, 'decisions.pub'), exportRawPublicKey(key));
});

const createWriter = (
  options: { totalBytesMax?: number; fileBytesMax?: number; publicKeyPath?: string } = {},
): RecordWriter =>
  createRecordWriter({
    folder,
    publicKeyPath: join(root, 'decisions.pub'),
    nowMs: () => nowMs,
    onError: (error) => errors.push(error.message),
    ...options,
  });

async function writeRecords(...lines: string[]): Promise<void> {
  const records = createWriter();
  for (const line of lines) records.write(line);
  await records.close();
}

async function readAllLines(): Promise<string[]> {
  const files = listRecordFiles(folder).map(({ path }) => readRecordLines(path, openBox));
  return (await Promise.all(files)).flat();
}

describe('decision records', () => {
  it('are read back with the key, and cannot be read without it', async () => {
    await writeRecords('first: Grüße', 'second');
    await writeRecords('third');
    assert.deepEqual((await readAllLines()).sort(), ['first: Grüße', 'second', 'third']);
    const [file] = listRecordFiles(folder);
    assert.ok(!readFileSync(file!.path).includes('first'));
    const other = importBoxPrivateKey(newBoxKey().privateKey);
    await assert.rejects(readRecordLines(file!.path, async (box) => openWithPrivateKey(other, box)));
    assert.deepEqual(errors, []);
  });

  it('are read up to a truncation by a crash, and not at all if they were modified', async () => {
    await writeRecords('whole');
    const [file] = listRecordFiles(folder);
    appendFileSync(file!.path, Buffer.from([0, 0, 1, 0, 7, 7]));
    assert.deepEqual(await readAllLines(), ['whole']);
    const bytes = readFileSync(file!.path);
    writeFileSync(file!.path, Buffer.concat([bytes.subarray(0, -6), Buffer.alloc(64)]));
    assert.deepEqual(await readAllLines(), ['whole']);
    bytes[bytes.length - 1]! ^= 1; // After the last chunk.
    writeFileSync(file!.path, bytes);
    assert.deepEqual(await readAllLines(), ['whole']);
    bytes[bytes.length - 24]! ^= 1;
    writeFileSync(file!.path, bytes);
    await assert.rejects(readAllLines());
  });

  it('are deleted once the last record that their file could contain has expired', async () => {
    await writeRecords('old');
    nowMs += DAY_MS;
    await writeRecords('young');
    const spanEndMs = nowMs - DAY_MS + 6 * HOUR_MS;
    expireRecords(folder, spanEndMs);
    assert.deepEqual(await readAllLines(), ['old', 'young']);
    expireRecords(folder, spanEndMs + 1);
    assert.deepEqual(await readAllLines(), ['young']);
  });

  it('are deleted oldest first when there are too many', async () => {
    const incompressible = Array.from({ length: 2000 }, (_, i) => String(Math.sin(i))).join('');
    for (const name of ['one', 'two', 'three']) {
      await writeRecords(`${name} ${incompressible}`);
      nowMs += 1000;
    }
    const bytes = readFileSync(listRecordFiles(folder)[0]!.path).length;
    await createWriter({ totalBytesMax: bytes * 2.5 }).close();
    assert.deepEqual(
      (await readAllLines()).map((line) => line.split(' ')[0]),
      ['two', 'three'],
    );
  });

  it('are dropped if the public key is missing, which is reported once', async () => {
    const records = createWriter({ publicKeyPath: join(root, 'none.pub') });
    records.write('lost');
    records.write('also lost');
    await records.close();
    assert.equal(errors.length, 1);
    assert.equal(readdirSync(root).includes('none.pub'), false);
    assert.deepEqual(await readAllLines(), []);
  });
});
