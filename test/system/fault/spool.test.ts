/**
 * Spool faults: kills, power cuts, failing syncs and a full disk. The process runs as in production, under the
 * permission model. Each message carries an ID, and every one that got a 250 must be found afterwards.
 *
 * SEALGATE_FAULT_RUNS sets the number of kills (default 6).
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposableSync, readdirSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, beforeEach, describe, it } from 'node:test';
import { smallDisk } from '#test/support/fault/small-disk.ts';
import { startSyncService } from '#test/support/node/host/sync-service.ts';
import {
  type ChildReceive,
  childReceive,
  endAllChildren,
} from '#test/support/node/mail/receive/child-receive.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type SpoolFolder, spoolFolder } from '#test/support/node/mail/receive/running-receive.ts';

const RUNS = Number(process.env.SEALGATE_FAULT_RUNS ?? 6);
const CONNECTIONS = 8;
const LOG_LEVEL_FATAL = 60;

/** The strace arguments: inject faults only, without any output. */
const strace = (...rules: string[]): string[] => [
  'strace',
  '-f',
  '-qq',
  '-o',
  '/dev/null',
  '-e',
  'trace=fsync,fdatasync,write,pwrite64,pwritev',
  ...rules.flatMap((rule) => ['-e', `inject=${rule}`]),
];

after(endAllChildren);

async function send(smtp: RawSmtpClient, id: string, bodyBytes = 200): Promise<string | null> {
  smtp.raw('MAIL FROM:<a@sender.example>\r\nRCPT TO:<b@ours.example>\r\nDATA\r\n');
  for (let i = 0; i < 3; i += 1) {
    const reply = await smtp.readReply();
    if (reply === null || reply.code >= 400) return reply?.lines[0] ?? null;
  }
  smtp.raw(`X-Id: ${id}\r\n\r\n${`${'x'.repeat(98)}\r\n`.repeat(bodyBytes / 100)}.\r\n`);
  return (await smtp.readReply())?.lines[0] ?? null;
}

/** Sends over several connections until the process is gone. Returns the IDs of all messages that got a 250. */
async function sendUntilKilled(
  receive: ChildReceive,
  run: number,
  onAck: (count: number) => void,
): Promise<string[]> {
  const acknowledged: string[] = [];
  const connections = Array.from({ length: CONNECTIONS }, async (_, connection) => {
    const smtp = await RawSmtpClient.connectAndGreet(receive.port);
    for (let n = 0; ; n += 1) {
      const id = `<${run}-${connection}-${n}>`;
      const reply = await send(smtp, id, n % 10 === 9 ? 400_000 : 200);
      if (!reply?.startsWith('250')) break;
      acknowledged.push(id);
      onAck(acknowledged.length);
    }
    smtp.close();
  });
  await Promise.allSettled(connections);
  await receive.gone;
  return acknowledged;
}

describe('receive is killed', () => {
  let folder: SpoolFolder;
  beforeEach(() => {
    folder = spoolFolder();
  });
  afterEach(() => folder.remove());

  const readSpooledIds = async (): Promise<Set<string>> => {
    const mails = await folder.mails(); // Throws if one of them cannot be read completely.
    return new Set(mails.map(({ bytes }) => /X-Id: (\S+)/.exec(bytes.subarray(0, 2000).toString())![1]!));
  };

  it(`under load, in ${RUNS} runs: every message that got a 250 is intact`, async () => {
    const acknowledged: string[] = [];
    for (let run = 0; run < RUNS; run += 1) {
      const receive = await childReceive(folder);
      const killAt = 1 + ((run * 17) % 60); // Spreads the kills over the first 60 accepted messages.
      acknowledged.push(
        ...(await sendUntilKilled(receive, run, (count) => {
          if (count === killAt) void receive.end('SIGKILL');
        })),
      );
    }
    const spooled = await readSpooledIds();
    assert.deepEqual(
      acknowledged.filter((id) => !spooled.has(id)),
      [],
    );
    assert.ok(acknowledged.length >= RUNS);
    const receive = await childReceive(folder);
    assert.deepEqual(
      readdirSync(folder.layout.spoolIncoming),
      [],
      'what was unfinished is removed at the start',
    );
    await receive.end('SIGTERM');
  });

  it(`exactly at a sync, in ${RUNS} runs: every message that got a 250 is intact`, async () => {
    const acknowledged: string[] = [];
    for (let run = 0; run < RUNS; run += 1) {
      const syscall = ['pwrite64', 'fsync', 'fdatasync', 'pwritev'][run % 4];
      const rule = `${syscall}:signal=SIGKILL:when=${1 + Math.floor(run / 4)}`;
      const receive = await childReceive(folder, { before: strace(rule), threads: 4 });
      void receive.syncService.exited.then(() => receive.end('SIGKILL'));
      acknowledged.push(...(await sendUntilKilled(receive, 1000 + run, () => {})));
    }
    const spooled = await readSpooledIds();
    assert.deepEqual(
      acknowledged.filter((id) => !spooled.has(id)),
      [],
    );
  });
});

describe('the power fails right after the 250', () => {
  for (const bodyBytes of [200, 2_000_000]) {
    it(`a message of ${bodyBytes} bytes is intact`, async () => {
      using parent = mkdtempDisposableSync(join(tmpdir(), 'sealgate-disk-'));
      const disk = smallDisk(parent.path, 64);
      try {
        const folder = spoolFolder(disk.mount);
        const receive = await childReceive(folder);
        const smtp = await RawSmtpClient.connectAndGreet(receive.port);
        assert.match((await send(smtp, 'last', bodyBytes))!, /^250 /);
        await receive.end('SIGKILL');
        smtp.close();
        disk.cutPower();
        const mails = await folder.mails();
        assert.equal(mails.length, 1);
        assert.ok(mails[0]!.bytes.length > bodyBytes);
      } finally {
        disk.remove();
      }
    });
  }
});

describe('the sync service is down', () => {
  it('defers every message, and accepts again once the service is back', async (t) => {
    const folder = spoolFolder();
    const receive = await childReceive(folder);
    const smtp = await RawSmtpClient.connectAndGreet(receive.port);
    await receive.syncService.stop();
    assert.match((await send(smtp, 'first'))!, /^451 /);

    const watcher = watch(folder.layout.spoolReady);
    t.after(() => watcher.close());
    const firstChange = once(watcher, 'change');
    for (const bodyBytes of [200, 400_000]) assert.match((await send(smtp, 'retry', bodyBytes))!, /^451 /);
    assert.deepEqual(readdirSync(folder.layout.spoolReady), []);
    writeFileSync(join(folder.layout.spoolReady, 'marker'), '');
    assert.equal((await firstChange)[1], 'marker', 'a retry must never become visible to protect');
    rmSync(join(folder.layout.spoolReady, 'marker'));

    const restarted = await startSyncService(folder.root);
    t.after(() => restarted.stop());
    assert.match((await send(smtp, 'later'))!, /^250 /);
    assert.equal((await folder.mails()).length, 1);
    smtp.close();
    await receive.end('SIGTERM');
    folder.remove();
  });
});

describe('a sync fails', () => {
  for (const syscall of ['pwrite64', 'fdatasync', 'fsync']) {
    it(`${syscall}: reports the error and accepts nothing more on any connection`, async () => {
      const folder = spoolFolder();
      const rule = `${syscall}:error=EIO:when=2`; // The third sync would succeed, but must not be trusted.
      const receive = await childReceive(folder, { before: strace(rule), threads: 1 });
      const smtp = await RawSmtpClient.connectAndGreet(receive.port);
      const other = await RawSmtpClient.connectAndGreet(receive.port);
      await other.envelope();
      const bodyBytes = syscall === 'fdatasync' ? 400_000 : 200; // Only a streamed message is synced by this call.
      assert.match((await send(smtp, 'first', bodyBytes))!, /^250 /);
      assert.match((await send(smtp, 'second', bodyBytes))!, /^451 4\.3\.0 /);
      await smtp.expectReply('MAIL FROM:<a@sender.example>', '451 4.3.0');
      other.raw('X-Id: other\r\n\r\n.\r\n');
      await other.expect('451 4.3.0');
      const late = await RawSmtpClient.to(receive.port);
      await late.expect('421 4.3.2');
      assert.equal((await folder.mails()).length, 1);
      assert.deepEqual(readdirSync(folder.layout.spoolIncoming), []);
      assert.ok(
        receive.log.some(
          (line) => line.includes(`"level":${LOG_LEVEL_FATAL}`) && line.includes('spool sync failed'),
        ),
      );
      const state = JSON.parse(readFileSync(join(folder.layout.trace, 'receive.state.json'), 'utf8'));
      assert.equal(state.state, 'broken');
      for (const session of [smtp, other, late]) session.close();
      await receive.end('SIGTERM');
      folder.remove();
    });
  }
});

describe('receive without disk space', () => {
  it('replies 452 4.3.1 if a write fails with ENOSPC, leaves no partial file, and keeps running', async () => {
    const folder = spoolFolder();
    const receive = await childReceive(folder, {
      before: strace('pwrite64:error=ENOSPC:when=3', 'pwritev:error=ENOSPC:when=1'),
      threads: 1,
    });
    const smtp = await RawSmtpClient.connectAndGreet(receive.port);
    const replies: string[] = [];
    for (let i = 0; i < 6; i += 1) replies.push((await send(smtp, `m${i}`))!.slice(0, 9));
    assert.equal(replies.filter((reply) => reply === '452 4.3.1').length, 1);
    assert.equal(replies.filter((reply) => reply.startsWith('250')).length, 5);
    assert.match((await send(smtp, 'streamed', 400_000))!, /^452 4\.3\.1 /);
    assert.equal((await folder.mails()).length, 5);
    assert.deepEqual(readdirSync(folder.layout.spoolIncoming), []);
    smtp.close();
    await receive.end('SIGTERM');
    folder.remove();
  });

  it('replies 452 4.3.1 on a full file system, leaves no partial file, and recovers without a restart', async () => {
    using parent = mkdtempDisposableSync(join(tmpdir(), 'sealgate-disk-'));
    const disk = smallDisk(parent.path, 64);
    try {
      const folder = spoolFolder(disk.mount);
      const receive = await childReceive(folder);
      const smtp = await RawSmtpClient.connectAndGreet(receive.port);
      assert.match((await send(smtp, 'small'))!, /^250 /);
      disk.fill();
      assert.match((await send(smtp, 'large', 5_000_000))!, /^452 4\.3\.1 /);
      assert.match((await send(smtp, 'small again', 100_000))!, /^452 4\.3\.1 /);
      assert.deepEqual(readdirSync(folder.layout.spoolIncoming), []);
      disk.empty();
      assert.match((await send(smtp, 'large', 5_000_000))!, /^250 /);
      assert.equal((await folder.mails()).length, 2);
      smtp.close();
      await receive.end('SIGTERM');
    } finally {
      disk.remove();
    }
  });

  it('greets with 421 4.3.1 if less space than the reserve is free', async () => {
    const folder = spoolFolder();
    const receive = await childReceive(folder, { freeBytesMin: Number.MAX_SAFE_INTEGER });
    const smtp = await RawSmtpClient.to(receive.port);
    await smtp.expect('421 4.3.1');
    smtp.close();
    await receive.end('SIGTERM');
    folder.remove();
  });
});

describe('the spool on disk', () => {
  it('reveals nothing of a message or its envelope', async () => {
    const folder = spoolFolder();
    const receive = await childReceive(folder);
    const smtp = await RawSmtpClient.connectAndGreet(receive.port);
    for (const repeats of [1, 50_000]) {
      await smtp.envelope('canary-sender@sender.example', 'canary-recipient@ours.example');
      smtp.raw(`Subject: canary-subject\r\n\r\n${'canary-body\r\n'.repeat(repeats)}.\r\n`);
      await smtp.expect(250);
    }
    await smtp.envelope();
    smtp.raw(`Subject: canary-subject\r\n\r\n${'canary-body\r\n'.repeat(50_000)}`); // A streamed message that never ends.
    while (readdirSync(folder.layout.spoolIncoming).length === 0) await new Promise(setImmediate);
    const files = readdirSync(join(folder.root, 'spool'), { recursive: true, withFileTypes: true });
    const contents = files.filter((f) => f.isFile()).map((f) => readFileSync(join(f.parentPath, f.name)));
    assert.ok(contents.length >= 5);
    for (const content of contents) assert.ok(!content.includes('canary'));
    assert.ok(!receive.log.join('').includes('canary'));
    smtp.close();
    await receive.end('SIGTERM');
    folder.remove();
  });
});
