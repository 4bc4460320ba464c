/** Long texts stored outside memory. They can be read back, also after a restart and while the disk is full. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, beforeEach, describe, it } from 'node:test';
import { createTextStore, openTextFile } from '#node/storage/ledger/text-file.ts';
import { ReadModels } from '#projections/read-models.ts';
import type { TextStore } from '#projections/text-store.ts';
import { certificateImported, recordEvents } from '#test/support/projections/history.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-texts-'));
after(() => rmSync(folder, { recursive: true }));
const path = join(folder, 'texts');
beforeEach(() => rmSync(path, { force: true }));

const randomText = (bytes: number): string => randomBytes(bytes).toString('base64url');
const SIZES = [0, 1, 1200, 65_536, 3, 65_537, 1_000_000, 1500, 64_000, 2000];

function putAll(file: TextStore): { text: string; location: number }[] {
  return SIZES.flatMap((bytes) => [randomText(bytes), randomText(bytes)]).map((content) => ({
    text: content,
    location: file.put(content),
  }));
}

function assertContains(file: TextStore, texts: readonly { text: string; location: number }[]): void {
  for (const entry of texts.toReversed()) assert.equal(file.get(entry.location), entry.text);
}

describe('a file of long texts', () => {
  for (const isPersistent of [true, false])
    it(`returns what was stored, at any size and in any order, ${isPersistent ? 'persistent' : 'unlinked'}`, () => {
      const file = openTextFile(path, { isPersistent });
      assertContains(file, putAll(file));
      assert.deepEqual(readdirSync(folder), isPersistent ? ['texts'] : []);
    });

  it('resumes where the last process saved it, while others read it', () => {
    const first = openTextFile(path, { isPersistent: true });
    const texts = putAll(first);
    const saved = first.save();
    putAll(first); // Not included in the snapshot.
    const next = openTextFile(path, { isPersistent: true });
    const reader = openTextFile(path, { isPersistent: false });
    for (const file of [reader, next]) {
      file.restore(saved);
      assertContains(file, [...texts, ...putAll(file)]);
    }
    assertContains(reader, texts);
    const last = openTextFile(path, { isPersistent: true });
    last.restore(next.save());
    assertContains(last, texts);
  });

  it('is rejected if it does not match what was saved, and starts afresh', () => {
    const first = openTextFile(path, { isPersistent: true });
    const texts = putAll(first);
    const saved = first.save();
    const bytes = readFileSync(path);
    bytes[70_000]! ^= 1;
    writeFileSync(path, bytes);
    const next = openTextFile(path, { isPersistent: true });
    assert.throws(() => next.restore(saved), /are missing/);
    next.restore(null);
    assertContains(next, putAll(next));
    assertContains(first, texts.slice(-2)); // It still has its own file open.
    rmSync(path);
    assert.throws(() => openTextFile(path, { isPersistent: false }).restore(saved), { code: 'ENOENT' });
    assert.ok(!existsSync(path));
  });

  it('keeps texts in memory if nothing can be written', { skip: process.platform !== 'linux' }, () => {
    const openFullDevice = (): number => openSync('/dev/full', 'r+'); // Every write fails with a full disk.
    const file = createTextStore({
      create: openFullDevice,
      openExisting: openFullDevice,
      isPersistent: true,
    });
    const texts = Array.from({ length: 200 }, () => randomText(1500)).map((content) => ({
      text: content,
      location: file.put(content),
    }));
    assertContains(file, texts);
    assert.throws(() => file.save(), /could not write/);
    assertContains(file, texts);
  });
});

it('texts that did not fit on a full disk are written and saved once there is space', () => {
  let isFull = true;
  const createFile = (): number => {
    if (isFull) throw new Error('no space left');
    return openSync(path, 'wx+');
  };
  const file = createTextStore({
    create: createFile,
    openExisting: () => openSync(path, 'r+'),
    isPersistent: true,
  });
  const texts = putAll(file);
  assert.throws(() => file.save(), /could not write/);
  isFull = false;
  const more = putAll(file);
  const next = openTextFile(path, { isPersistent: true });
  next.restore(file.save());
  for (const target of [file, next]) assertContains(target, [...texts, ...more]);
});

describe('read models that keep long texts in a file', () => {
  it('give the same results as read models in memory, also after a restart', () => {
    const der = randomText(900);
    const events = recordEvents(
      certificateImported('aa', { der }),
      certificateImported('bb', { der: randomText(900) }),
    );
    const withFile = new ReadModels(openTextFile(path, { isPersistent: true }));
    const inMemory = new ReadModels();
    for (const models of [withFile, inMemory]) for (const event of events) models.apply(event);
    const restored = new ReadModels(openTextFile(path, { isPersistent: false }));
    restored.restore(structuredClone(withFile.save()));
    const listCertificates = ({ certificates }: ReadModels): unknown =>
      [...certificates.all()].map((certificate) => ({
        ...certificate,
        facts: { ...certificate.facts, der: certificate.facts.der },
      }));
    assert.equal(withFile.certificates.get('aa')?.facts.der, der);
    assert.deepEqual(listCertificates(withFile), listCertificates(inMemory));
    assert.deepEqual(listCertificates(restored), listCertificates(inMemory));
  });
});
