/** Writing messages to the queue. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { openQueueKey } from '#node/mail/send/queue/queue-key.ts';
import { openQueuedMessage } from '#node/mail/send/queue/queued-message.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { buildQueueId, parseQueueFileName, queueFileName } from '#node/storage/queue/queue-header.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { journalPath } from '#node/storage/queue/queue-state.ts';
import { createQueueWriter } from '#node/storage/queue/queue-writer.ts';
import { newCopy, type SendFolder, sendFolder } from '#test/support/node/mail/send/running-send.ts';

let folder: SendFolder;
beforeEach(() => {
  folder = sendFolder();
});
afterEach(async () => {
  await folder.writer.close();
  folder.remove();
});

async function readContent(queueId: string): Promise<string> {
  const path = join(folder.layout.queueReady, queueFileName(queueId));
  const message = await openQueuedMessage(path, openQueueKey(folder.layout));
  const content = message.content();
  assert.ok(Buffer.isBuffer(content));
  return content.toString();
}

describe('a queued message', () => {
  it('can be decrypted only by the sending process, and is never stored unencrypted', async () => {
    const queueId = await folder.queue({ raw: 'Subject: canary-7391\r\n\r\ncanary-7391\r\n' });
    assert.match(await readContent(queueId), /canary-7391/);
    for (const name of readdirSync(folder.root, { recursive: true, withFileTypes: true })) {
      if (!name.isFile()) continue;
      assert.ok(!readFileSync(join(name.parentPath, name.name)).includes('canary-7391'), name.name);
    }
    const otherGateway = sendFolder();
    const path = join(folder.layout.queueReady, queueFileName(queueId));
    await assert.rejects(openQueuedMessage(path, openQueueKey(otherGateway.layout)));
    otherGateway.remove();
  });

  it('is queued once, however often it is submitted', async () => {
    const first = newCopy({ raw: 'first\r\n' }, 0);
    const duplicate = { header: first.header, chunks: [Buffer.from('second\r\n')] };
    await folder.writer.write([first]);
    await folder.writer.write([duplicate]);
    await Promise.all([
      folder.writer.write([duplicate]),
      createQueueWriter(folder.layout).write([duplicate]),
    ]);
    assert.deepEqual(folder.queued(), [first.header.queueId]);
    assert.equal(await readContent(first.header.queueId), 'first\r\n');
    assert.deepEqual(readdirSync(folder.layout.queueIncoming), []);
  });

  it('keeps its own content when several copies are written together', async () => {
    const copies = ['a', 'b', 'c'].map((name) =>
      newCopy({ raw: `${name}\r\n`, recipients: [`${name}@o.example`] }, 0),
    );
    await folder.writer.write(copies);
    assert.equal(folder.queued().length, 3);
    for (const copy of copies)
      assert.equal(await readContent(copy.header.queueId), copy.chunks[0]?.toString());
  });

  it('is read back unchanged if it has several megabytes', async () => {
    const { header } = newCopy({}, 0);
    const chunks = Array.from({ length: 400 }, (_, i) => Buffer.alloc(9000 + i, i));
    await folder.writer.write([{ header, chunks }]);
    const path = join(folder.layout.queueReady, queueFileName(header.queueId));
    const message = await openQueuedMessage(path, openQueueKey(folder.layout));
    const pieces: Buffer[] = [];
    for await (const piece of message.content() as AsyncIterable<Buffer>) pieces.push(piece);
    message.close();
    assert.ok(Buffer.concat(pieces).equals(Buffer.concat(chunks)));
  });

  it('leaves nothing behind if writing fails halfway, and the caller gets the error', async () => {
    const { header } = newCopy({}, 0);
    function* failingChunks(): Generator<Uint8Array> {
      yield Buffer.alloc(2_000_000);
      throw new Error('stage failed');
    }
    await assert.rejects(folder.writer.write([{ header, chunks: failingChunks() }]), /stage failed/);
    assert.deepEqual(folder.queued(), []);
    assert.deepEqual(readdirSync(folder.layout.queueIncoming), []);
  });

  it('is not sent if another of its copies fails, because each retry would send it again', async () => {
    const good = newCopy({ raw: 'good\r\n', recipients: ['a@o.example'] }, 0);
    const { header } = newCopy({ recipients: ['b@o.example'] }, 1);
    const chunks = (function* (): Generator<Uint8Array> {
      yield Buffer.alloc(10);
      throw new Error('stage failed');
    })();
    await assert.rejects(folder.writer.write([good, { header, chunks }]), /stage failed/);
    assert.deepEqual(folder.queued(), []);
    assert.deepEqual(readdirSync(folder.layout.queueIncoming), []);
  });

  it('has its hundred copies written a few at a time, and none is queued until the last is written', async () => {
    const countDescriptors = (): number => readdirSync('/proc/self/fd').length;
    const baseline = countDescriptors();
    let maxDescriptors = 0;
    const copies = (failing: number | null) =>
      Array.from({ length: 100 }, (_, n) => ({
        header: newCopy({ recipients: [`p${n}@o.example`] }, n).header,
        chunks: (function* (): Generator<Uint8Array> {
          maxDescriptors = Math.max(maxDescriptors, countDescriptors() - baseline);
          assert.deepEqual(folder.queued(), []);
          if (n === failing) throw new Error('stage failed');
          yield Buffer.from('text\r\n');
        })(),
      }));
    await assert.rejects(folder.writer.write(copies(99)), /stage failed/);
    assert.deepEqual(readdirSync(folder.layout.queueIncoming), []);
    await folder.writer.write(copies(null));
    assert.equal(folder.queued().length, 100);
    assert.ok(maxDescriptors < 50, `${maxDescriptors} descriptors`);
  });
});

describe('the queue ID of a copy', () => {
  it('is the same for the same message, group and recipients, and different otherwise', () => {
    const id = buildQueueId('gateway-1.1.x', 0, ['a@x.example', 'b@x.example']);
    assert.equal(buildQueueId('gateway-1.1.x', 0, ['a@x.example', 'b@x.example']), id);
    assert.notEqual(buildQueueId('gateway-1.1.x', 0, ['a@x.example']), id);
    assert.notEqual(buildQueueId('gateway-1.1.x', 1, ['a@x.example', 'b@x.example']), id);
    assert.equal(parseQueueFileName(queueFileName(id)), id);
  });

  it('is never a path', () => {
    for (const name of ['../x.sgf', '.x.sgf', 'a/b.sgf', 'x.tmp', '.sgf', 'x\n.sgf']) {
      assert.equal(parseQueueFileName(name), null, name);
    }
    const command = { command: 'delete', queueId: '../../etc/passwd', by: 'x' } as const;
    assert.throws(() => submitQueueCommand(folder.layout, command, 0));
  });
});

describe('the listing', () => {
  it('is empty before the sending process has ever run', () => {
    rmSync(folder.layout.queueReady, { recursive: true });
    assert.deepEqual(listQueue(folder.layout), {
      deferred: [],
      fresh: [],
      journaled: [],
      unjournaledIds: [],
    });
  });

  it('lists untried messages by ID, and omits delivered messages and damaged lines', async () => {
    const first = await folder.queue();
    const second = await folder.queue();
    const path = journalPath(folder.layout);
    rmSync(folder.layout.queueState, { recursive: true, force: true });
    assert.deepEqual([...listQueue(folder.layout).fresh].sort(), [first, second].sort());
    mkdirSync(folder.layout.queueState);
    writeFileSync(path, `{"gone":"${first}"}\nnot json\n{"queueId":"torn`);
    assert.deepEqual(listQueue(folder.layout).fresh, [second]);
  });
});
