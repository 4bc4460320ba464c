/** Long texts stored outside memory. They can be read back, also after a restart and while the disk is full. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, beforeEach, describe, it } from 'node:test';
import { textFile, textsIn } from '#node/storage/ledger/text-file.ts';
import { ReadModels } from '#projections/read-models.ts';
import type { TextStore } from '#projections/text-store.ts';
import { certificateArrives, recorded } from '../../../../support/projections/history.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-texts-'));
after(() => rmSync(folder, { recursive: true }));
const path = join(folder, 'texts');
beforeEach(() => rmSync(path, { force: true }));

const text = (bytes: number): string => randomBytes(bytes).toString('base64url');
const SIZES = [0, 1, 1200, 65_536, 3, 65_537, 1_000_000, 1500, 64_000, 2000];

function putAll(file: TextStore): { text: string; place: number }[] {
  return SIZES.flatMap((bytes) => [text(bytes), text(bytes)]).map((one) => ({
    text: one,
    place: file.put(one),
  }));
}

function assertHas(file: TextStore, texts: readonly { text: string; place: number }[]): void {
  for (const one of texts.toReversed()) assert.equal(file.get(one.place), one.text);
}

describe('a file of long texts', () => {
  for (const keeps of [true, false])
    it(`returns what was stored, at any size and in any order, ${keeps ? 'persistent' : 'unlinked'}`, () => {
      const file = textFile(path, { keeps });
      assertHas(file, putAll(file));
      assert.deepEqual(readdirSync(folder), keeps ? ['texts'] : []);
    });

  it('resumes where the last process saved it, while others read it', () => {
    const first = textFile(path, { keeps: true });
    const texts = putAll(first);
    const saved = first.save();
    putAll(first); // Not included in the snapshot.
    const [next, reader] = [textFile(path, { keeps: true }), textFile(path, { keeps: false })];
    for (const file of [reader, next]) {
      file.restore(saved);
      assertHas(file, [...texts, ...putAll(file)]);
    }
    assertHas(reader, texts);
    const last = textFile(path, { keeps: true });
    last.restore(next.save());
    assertHas(last, texts);
  });

  it('is rejected if it does not match what was saved, and starts afresh', () => {
    const first = textFile(path, { keeps: true });
    const texts = putAll(first);
    const saved = first.save();
    const octets = readFileSync(path);
    octets[70_000]! ^= 1;
    writeFileSync(path, octets);
    const next = textFile(path, { keeps: true });
    assert.throws(() => next.restore(saved), /are missing/);
    next.restore(null);
    assertHas(next, putAll(next));
    assertHas(first, texts.slice(-2)); // It still has its own file open.
    rmSync(path);
    assert.throws(() => textFile(path, { keeps: false }).restore(saved), { code: 'ENOENT' });
    assert.ok(!existsSync(path));
  });

  it('keeps texts in memory if nothing can be written', { skip: process.platform !== 'linux' }, () => {
    const full = (): number => openSync('/dev/full', 'r+'); // Every write fails with a full disk.
    const file = textsIn({ create: full, openExisting: full, keeps: true });
    const texts = Array.from({ length: 200 }, () => text(1500)).map((one) => ({
      text: one,
      place: file.put(one),
    }));
    assertHas(file, texts);
    assert.throws(() => file.save(), /could not write/);
    assertHas(file, texts);
  });
});

it('texts that did not fit on a full disk are written and saved once there is space', () => {
  let isFull = true;
  const made = (): number => {
    if (isFull) throw new Error('no space left');
    return openSync(path, 'wx+');
  };
  const file = textsIn({ create: made, openExisting: () => openSync(path, 'r+'), keeps: true });
  const texts = putAll(file);
  assert.throws(() => file.save(), /could not write/);
  isFull = false;
  const more = putAll(file);
  const next = textFile(path, { keeps: true });
  next.restore(file.save());
  for (const one of [file, next]) assertHas(one, [...texts, ...more]);
});

describe('read models with such a file', () => {
  it('give the same results as without it, also after a restart', () => {
    const der = text(900);
    const events = recorded(certificateArrives('aa', { der }), certificateArrives('bb', { der: text(900) }));
    const [there, here] = [new ReadModels(textFile(path, { keeps: true })), new ReadModels()];
    for (const models of [there, here]) for (const event of events) models.apply(event);
    const again = new ReadModels(textFile(path, { keeps: false }));
    again.restore(structuredClone(there.save()));
    const shown = ({ certificates }: ReadModels): unknown =>
      [...certificates.all()].map((one) => ({ ...one, facts: { ...one.facts, der: one.facts.der } }));
    assert.equal(there.certificates.get('aa')?.facts.der, der);
    assert.deepEqual(shown(there), shown(here));
    assert.deepEqual(shown(again), shown(here));
  });
});
