/** Redaction in a single log: what changes, what stays provable, and that nothing remains in the files. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { encodeRecord } from '#consensus/event-codec.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { eventKey } from '#consensus/level-keys.ts';
import { restoreLogFromCopy } from '#consensus/log-copy.ts';
import { redactEvents } from '#consensus/redact-events.ts';
import { diffToPieces } from '#consensus/redaction-pieces.ts';
import { eventPuts } from '#consensus/store-change.ts';
import {
  ANNA,
  BRAM,
  erase,
  eventAbout,
  filesContaining,
  listEvent,
  META,
  pseudonymise,
  redactLog,
} from '#test/support/consensus/redactions.ts';
import { collect, draft, openLog, removeFolder, scratchFolder } from '#test/support/consensus/scratch-log.ts';
import { until } from '#test/support/gateway/until.ts';

const ANY = { expect: 'any' } as const;
const PSEUDONYM = 'erased-1@erased.invalid';
const payloadText = (event: StoredEvent | undefined): string => Buffer.from(event!.payload).toString();

// "quixberg" and "zuydveld" occur only in the addresses ANNA and BRAM.
describe('a redaction', () => {
  let folder: string;
  let log: LevelEventLog;
  let originals: StoredEvent[];
  const findDamage = async (): Promise<string | undefined> =>
    (await log.scrub({ throttled: false })).damage?.reason;

  beforeEach(async () => {
    folder = await scratchFolder();
    log = await openLog(folder);
    await log.append(
      [eventAbout(ANNA), eventAbout(BRAM), listEvent(ANNA, BRAM, ANNA), eventAbout(ANNA)],
      ANY,
    );
    originals = await collect(log.read(1n));
  });
  afterEach(async () => {
    await log.close();
    await removeFolder(folder);
  });

  it('changes the content, keeps the chain, and does nothing when repeated', async () => {
    const changes = pseudonymise(originals, ANNA, PSEUDONYM);
    assert.equal(await redactLog(log, changes), 5n);
    const events = await collect(log.read(1n, 4n));
    const chainFields = ({ hash, prev, signature, kind, atMs }: StoredEvent) => [
      hash,
      prev,
      signature,
      kind,
      atMs,
    ];
    assert.deepEqual(events.map(chainFields), originals.map(chainFields));
    assert.deepEqual(events[1], originals[1]);
    const { stream, actor, reason, id, redacted } = events[0]!;
    assert.equal(stream, `person/${PSEUDONYM}`);
    assert.equal(actor, `partner/${PSEUDONYM}`);
    assert.equal(reason, `asked by ${PSEUDONYM}`);
    assert.equal(id, 'redacted-1');
    assert.equal(redacted, 5n);
    assert.equal(payloadText(events[2]), JSON.stringify({ members: [PSEUDONYM, BRAM, PSEUDONYM] }));
    assert.equal(await redactLog(log, changes), null);
    assert.equal(await findDamage(), undefined);
  });

  it('frees the old stream and the old ids, even for an append that was already waiting', async () => {
    const append = (...[batch, expect]: Parameters<Parameters<typeof redactEvents>[0]['append']>) => {
      const redacting = log.append(batch, { expect });
      const waitingAppend = log.append([originals[0]!], { expect: { stream: `person/${ANNA}`, version: 0 } });
      return Promise.all([redacting, waitingAppend]).then(([result]) => result);
    };
    await redactEvents({ log, append, assertAllowed() {} }, pseudonymise(originals, ANNA, PSEUDONYM), META);
    const positions = async (address: string) =>
      (await collect(log.readStream(`person/${address}`))).map(({ position }) => position);
    assert.deepEqual(await positions(PSEUDONYM), [1n, 4n]);
    assert.deepEqual(await positions(ANNA), [6n]);
  });

  it('can follow another on the same event, but is rejected if it was computed before that one', async () => {
    const outdated = pseudonymise(originals, BRAM, 'erased-2@erased.invalid');
    await erase(log, ANNA, PSEUDONYM);
    await assert.rejects(redactLog(log, outdated), { code: 'version-conflict' });
    await erase(log, BRAM, 'erased-2@erased.invalid');
    assert.doesNotMatch((await collect(log.read(1n))).map(encodeRecord).join(), /quixberg|zuydveld/);
    assert.equal(await findDamage(), undefined);
  });

  it('renames a stream only whole, and to an unused name', async () => {
    await assert.rejects(erase(log, ANNA, BRAM), /not in use/);
    const changes = pseudonymise(originals, ANNA, PSEUDONYM);
    await assert.rejects(redactLog(log, changes.slice(0, 2)), { code: 'version-conflict' });
    for (const { concurrentEvent, isRecorded } of [
      { concurrentEvent: eventAbout(ANNA), isRecorded: false },
      { concurrentEvent: eventAbout(BRAM), isRecorded: true },
    ] as const) {
      const current = pseudonymise(await collect(log.read(1n)), ANNA, PSEUDONYM);
      const append = async (...[batch, expect]: Parameters<Parameters<typeof redactEvents>[0]['append']>) => {
        await log.append([concurrentEvent], ANY);
        return log.append(batch, { expect });
      };
      const redacting = redactEvents({ log, append, assertAllowed() {} }, current, META);
      await (isRecorded ? redacting : assert.rejects(redacting, { code: 'version-conflict' }));
      assert.equal(log.lastRedaction() > 0n, isRecorded);
    }
  });

  it('moves a long stream in several events while it is read and scrubbed', async () => {
    for (let n = 0; n < 12; n++)
      await log.append(
        Array.from({ length: 100 }, () => eventAbout(ANNA)),
        ANY,
      );
    let isDone = false;
    const reading = (async () => {
      while (!isDone) await collect(log.readStream(`person/${ANNA}`));
    })();
    const scrubbing = findDamage();
    await erase(log, ANNA, PSEUDONYM);
    await log.purge();
    isDone = true;
    await reading;
    assert.ok((await collect(log.readStream('redactions'))).length > 1);
    assert.equal((await collect(log.readStream(`person/${PSEUDONYM}`))).length, 2 + 12 * 100);
    assert.equal(await scrubbing, undefined);
    assert.equal(log.status().reason, '');
  });

  it('leaves nothing in the files, and loses nothing that is written meanwhile', async () => {
    await log.vault.put(`data-key/${ANNA}`, Buffer.alloc(60));
    await log.vault.put('data-key/other', Buffer.alloc(60, 1));
    await log.vault.delete(`data-key/${ANNA}`);
    await log.snapshots.save('models', await log.head(), Buffer.from(ANNA));
    const before = await log.head();
    assert.ok((await filesContaining(folder, 'quixberg')).length > 1);
    await erase(log, ANNA, PSEUDONYM);
    assert.equal(await log.snapshots.load('models'), null);
    let isDone = false;
    let appended = 0;
    const appending = (async () => {
      for (; !isDone; appended++) await log.append([draft('other')], ANY);
    })();
    await log.purge();
    isDone = true;
    await appending;
    await log.snapshots.save('late', before, Buffer.from(ANNA));
    assert.deepEqual(await filesContaining(folder, 'quixberg'), []);
    await log.close();
    log = await openLog(folder);
    assert.equal((await collect(log.readStream('other'))).length, appended);
    assert.deepEqual(await log.vault.get('data-key/other'), Buffer.alloc(60, 1));
    assert.equal(await findDamage(), undefined);
  });

  it('finishes by itself after a crash while the databases were exchanged', async () => {
    await erase(log, ANNA, PSEUDONYM);
    await log.close();
    await mkdir(join(folder, 'purge', 'new'), { recursive: true });
    await rename(join(folder, 'log'), join(folder, 'purge', 'old'));
    log = await openLog(folder);
    assert.equal(log.status().localHead, 5n);
    const isPurged = () => !log.levelStore.needsPurge && !existsSync(join(folder, 'purge'));
    await until(isPurged, 60_000, () => 'not purged');
    assert.deepEqual(await filesContaining(folder, 'quixberg'), []);
  });

  it('makes a running copy of the log fail, and is included in the next copy', async () => {
    const interrupted = log.copy();
    await interrupted.next();
    await erase(log, ANNA, PSEUDONYM);
    await assert.rejects(collect(interrupted), { code: 'version-conflict' });
    const target = await restoreLogFromCopy(join(folder, 'restored'));
    for await (const { bytes } of log.copy()) {
      assert.ok(!Buffer.from(bytes).includes('quixberg'));
      await target.add(Buffer.from(bytes));
    }
    await target.finish();
    await target.close();
    await log.close();
    log = await openLog(join(folder, 'restored'));
    assert.equal(log.lastRedaction(), 5n);
    assert.equal(await findDamage(), undefined);
  });

  const forged = { payload: Buffer.from('{}') };
  const forgeries: Record<string, (redacted: StoredEvent[]) => [StoredEvent, RegExp]> = {
    'other content': ([first]) => [{ ...first!, ...forged }, /event 1 .* event 5 does not confirm/],
    'an event that is not listed': ([, second]) => [
      { ...second!, ...forged, redacted: 5n },
      /event 2 .* not confirm/,
    ],
    'a redaction event that does not exist': ([, second]) => [
      { ...second!, ...forged, redacted: 99n },
      /event 99 does not/,
    ],
    'the original event restored': () => [originals[2]!, /event 3 is not redacted as event 5 records/],
  };
  for (const [name, forge] of Object.entries(forgeries)) {
    it(`is reported by the scrub if it is forged with ${name}`, async () => {
      await erase(log, ANNA, PSEUDONYM);
      const [event, expected] = forge(await collect(log.read(1n)));
      await log.levelStore.db.write(eventPuts(event));
      assert.match(String(await findDamage()), expected);
    });
  }

  it('is not served if one of its bytes is damaged', async () => {
    await erase(log, ANNA, PSEUDONYM);
    const value = (await log.levelStore.db.get(eventKey(3n)))!;
    value[value.length - 100]! ^= 1;
    await log.levelStore.db.write([{ type: 'put', key: eventKey(3n), value }]);
    await assert.rejects(collect(log.read(3n)), { code: 'log-damaged' });
  });
});

describe('the diff that a redaction records', () => {
  const diff = (before: string, after: string) => diffToPieces(Buffer.from(before), Buffer.from(after));

  it('contains no word of the old content, even if it has moved', () => {
    const pieces = diff(
      '{"anna@a.de":"Jürgen","bo@b.nl":"Zoë"}',
      '{"bo@b.nl":"Zoë","gone@x.invalid":"Jürgen"}',
    );
    const words = pieces
      .filter((piece) => typeof piece === 'string')
      .join(' ')
      .match(/[\p{L}\d]+/gu);
    assert.deepEqual(words, ['gone', 'x', 'invalid']);
  });

  it('does not reveal the letters of a removed word', () => {
    assert.deepEqual(diff('to eva now', 'to erased now'), [[0, 3], 'erased ', [7, 3]]);
  });

  it('stays small if a few rows are removed from a long list', () => {
    const rows = Array.from({ length: 10_000 }, (_, n) => ({
      mail: `user${n}@clinic.example`,
      groups: ['A', 'B'],
    }));
    const remainingRows = rows.filter((_, n) => n % 2500 !== 7);
    assert.ok(diff(JSON.stringify(rows), JSON.stringify(remainingRows)).length <= 15);
  });
});
