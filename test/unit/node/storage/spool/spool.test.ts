/**
 * Both sides of the spool: a message is durable before `commit` resolves, the reader is notified, and failures leave
 * nothing behind.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { MEMORY_BYTES_MAX } from '#node/storage/spool/incoming-spool-file.ts';
import { newSpoolId, parseSpoolFileName } from '#node/storage/spool/spool-id.ts';
import { createSpoolReader, type SpooledFile } from '#node/storage/spool/spool-reader.ts';
import { SpoolError, SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import { type SpoolFolder, spoolFolder } from '#test/support/node/mail/receive/running-receive.ts';

const HEADER_BYTES = 2000;

function buildHeader(spoolId: string, sizeBytes: number): SpoolHeader {
  return {
    v: 1,
    spoolId,
    envelope: { sender: null, recipients: [], body: '7BIT', smtpUtf8: false, requireTls: false, dsn: {} },
    session: {
      sessionId: 's',
      listener: 'inside',
      zone: 'inside',
      peerAddress: '127.0.0.1',
      peerPort: 1,
      localPort: 25,
      helo: 'h',
      esmtp: true,
      tls: null,
      authenticatedAs: null,
      receivedAtMs: 0,
    },
    sizeBytes,
    messageIdMade: null,
  };
}

describe('the spool', () => {
  let folder: SpoolFolder;
  let writer: SpoolWriter;
  const open = (freeBytesMin = 0): Promise<SpoolWriter> =>
    SpoolWriter.open({
      incoming: folder.layout.spoolIncoming,
      ready: folder.layout.spoolReady,
      spare: folder.layout.spoolSpare,
      publicKey: () => readFileSync(folder.layout.spoolPublicKey),
      freeBytesMin,
      onBroken: () => {},
    });
  beforeEach(async () => {
    folder = spoolFolder();
    writer = await open();
  });
  afterEach(async () => {
    await writer.close();
    folder.remove();
  });

  async function writeToSpool(bytes: Buffer, pieceBytes: number): Promise<string> {
    const spoolId = newSpoolId('n', 1, Date.now());
    const file = writer.createFile(spoolId, HEADER_BYTES);
    for (let offset = 0; offset < bytes.length; offset += pieceBytes)
      await file.push(bytes.subarray(offset, offset + pieceBytes));
    await writer.commit(file, buildHeader(spoolId, file.sizeBytes));
    return spoolId;
  }

  it('stores small and large messages, many at a time', async () => {
    const sizes = [0, 1, 5000, MEMORY_BYTES_MAX, MEMORY_BYTES_MAX + 1, 3_000_000, 70_000, 1_200_000];
    const expected = new Map<string, Buffer>();
    await Promise.all(
      sizes.map(async (size) => {
        const bytes = randomBytes(size);
        expected.set(await writeToSpool(bytes, 65_000), bytes);
      }),
    );
    const messages = await folder.mails();
    assert.equal(messages.length, sizes.length);
    for (const { header, bytes } of messages) {
      assert.ok(expected.get(header.spoolId)?.equals(bytes));
      assert.equal(header.sizeBytes, bytes.length);
    }
    assert.deepEqual(readdirSync(folder.layout.spoolIncoming), []);
  });

  it('leaves nothing of an aborted message', async () => {
    for (const size of [100, 2_000_000]) {
      const file = writer.createFile(newSpoolId('n', 1, 0), HEADER_BYTES);
      await file.push(randomBytes(size));
      file.abort();
    }
    while (readdirSync(folder.layout.spoolIncoming).length > 0) await new Promise(setImmediate);
    assert.deepEqual(readdirSync(folder.layout.spoolReady), []);
  });

  it('removes unfinished files from a crashed run at start-up', async () => {
    writeFileSync(join(folder.layout.spoolIncoming, 'n.1.X.tmp'), 'half');
    const restarted = await open();
    assert.deepEqual(readdirSync(folder.layout.spoolIncoming), []);
    await restarted.close();
  });

  it('reports when there is too little space, including for an announced message size', async () => {
    assert.equal(writer.getState(0), 'ready');
    assert.equal(writer.getState(Number.MAX_SAFE_INTEGER), 'full');
    const withHugeReserve = await open(Number.MAX_SAFE_INTEGER);
    assert.equal(withHugeReserve.getState(0), 'full');
    await withHugeReserve.close();
  });

  it('rejects what cannot be written, and recovers when it can', async () => {
    rmSync(folder.layout.spoolIncoming, { recursive: true });
    for (const size of [10, 2_000_000]) {
      await assert.rejects(writeToSpool(randomBytes(size), 65_000), (error) => {
        return error instanceof SpoolError && error.code === 'spool-fault';
      });
    }
    mkdirSync(folder.layout.spoolIncoming);
    await writeToSpool(randomBytes(10), 10);
    assert.equal((await folder.mails()).length, 1);
  });

  it('keeps the bytes of a message whose connection closes while it is being written', async () => {
    const spoolId = newSpoolId('n', 1, Date.now());
    const file = writer.createFile(spoolId, HEADER_BYTES);
    await file.push(randomBytes(10_000));
    const committed = writer.commit(file, buildHeader(spoolId, file.sizeBytes));
    file.abort();
    await committed;
    assert.ok(readFileSync(join(folder.layout.spoolReady, `${spoolId}.sgf`)).length > 10_000);
  });

  it('gives the reader the existing messages, oldest first, and then new ones', async ({ mock }) => {
    mock.timers.enable({ apis: ['setTimeout'] }); // There is no second scan: new messages are announced by notification.
    const existingIds = [await writeToSpool(randomBytes(10), 10), await writeToSpool(randomBytes(10), 10)];
    writeFileSync(join(folder.layout.spoolReady, 'no-mail.txt'), '');
    const notified: SpooledFile[] = [];
    let wake = (): void => {};
    const reader = createSpoolReader(folder.layout, (file) => {
      notified.push(file);
      wake();
    });
    const waitForNotifications = async (count: number): Promise<void> => {
      while (notified.length < count) await new Promise<void>((resolve) => (wake = resolve));
    };
    await waitForNotifications(2);
    assert.deepEqual(
      notified.map((file) => file.spoolId),
      existingIds.sort(),
    );
    const newId = await writeToSpool(randomBytes(10), 10);
    await waitForNotifications(3);
    const path = join(folder.layout.spoolReady, `${newId}.sgf`);
    assert.deepEqual(notified.at(-1), { spoolId: newId, path, sizeBytes: 4096, isRetry: false });
    assert.deepEqual(
      notified.slice(0, 2).map((file) => file.isRetry),
      [true, true],
    );
    reader.stop();
  });
});

describe('a spool ID', () => {
  it('sorts by time, and is unique even for the same time', () => {
    const ids = [1, 2, 1_000, 1_795_462_333_700].map((ms) => newSpoolId('gateway-1', 1, ms));
    assert.deepEqual(ids.toSorted(), ids);
    assert.equal(new Set(Array.from({ length: 1000 }, () => newSpoolId('n', 1, 5))).size, 1000);
  });

  it('is parsed strictly from file names', () => {
    const id = newSpoolId('gateway-1', 1, 0);
    assert.equal(parseSpoolFileName(`${id}.sgf`), id);
    for (const name of [
      id,
      `${id}.tmp`,
      `../${id}.sgf`,
      `${id}.sgf.sgf`,
      '.sgf',
      `${id.toLowerCase()}.sgf`,
    ]) {
      assert.equal(parseSpoolFileName(name), null, name);
    }
  });
});
