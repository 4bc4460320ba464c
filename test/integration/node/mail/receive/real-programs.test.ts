/**
 * Real senders (swaks and Postfix's smtp-source), and large messages within bounded memory.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { delimiter } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import {
  type ChildReceive,
  childReceive,
  endAllChildren,
} from '#test/support/node/mail/receive/child-receive.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type SpoolFolder, spoolFolder } from '#test/support/node/mail/receive/running-receive.ts';

const env = { ...process.env, PATH: `${process.env.PATH}${delimiter}/usr/sbin` }; // Where Debian keeps smtp-source.
const run = (program: string, ...args: string[]): Promise<{ stdout: string }> => {
  return promisify(execFile)(program, args, { env, timeout: 60_000 });
};

describe('real senders', () => {
  let folder: SpoolFolder;
  let receive: ChildReceive;
  before(async () => {
    folder = spoolFolder();
    receive = await childReceive(folder);
  });
  after(async () => {
    await endAllChildren();
    folder.remove();
  });

  it('swaks delivers with and without pipelining', async () => {
    const envelopeArgs = [
      '--server',
      `127.0.0.1:${receive.port}`,
      '--from',
      'a@sender.example',
      '--to',
      'b@ours.example,c@ours.example',
    ];
    for (const extraArgs of [[], ['--pipeline']]) {
      const { stdout } = await run(
        'swaks',
        ...envelopeArgs,
        '--body',
        `body of swaks${extraArgs.length}`,
        ...extraArgs,
      );
      assert.match(stdout, /250 2\.0\.0 Ok: queued as /);
      const message = (await folder.mails()).at(-1)!;
      assert.ok(message.bytes.includes(`body of swaks${extraArgs.length}`));
      assert.equal(message.header.envelope.recipients.length, 2);
    }
  });

  it('smtp-source delivers in 20 concurrent sessions, with and without connection reuse', async () => {
    const countSpooled = (): number => readdirSync(folder.layout.spoolReady).length;
    const countBefore = countSpooled();
    const sourceArgs = [
      '-s',
      '20',
      '-l',
      '10240',
      '-m',
      '200',
      '-f',
      'a@sender.example',
      '-t',
      'b@ours.example',
    ];
    await run('smtp-source', '-d', ...sourceArgs, `127.0.0.1:${receive.port}`);
    await run('smtp-source', ...sourceArgs, `127.0.0.1:${receive.port}`);
    assert.equal(countSpooled() - countBefore, 400);
  });

  it('eight concurrent messages of 50 MB do not stay in memory', async () => {
    const status = (): string => readFileSync(`/proc/${receive.pid}/status`, 'utf8');
    const memoryMb = (field: string): number =>
      Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status())![1]) / 1024;
    const memoryBeforeMb = memoryMb('VmRSS');
    const block = Buffer.from(`${randomBytes(570).toString('base64').replace(/.{76}/g, '$&\r\n')}`);
    const blocks = Math.ceil((50 * 1024 * 1024) / block.length);
    const digest = createHash('sha256').update('Subject: large\r\n\r\n');
    for (let i = 0; i < blocks; i += 1) digest.update(block);
    const expectedDigest = digest.digest('hex');
    await Promise.all(
      Array.from({ length: 8 }, async () => {
        const smtp = await RawSmtpClient.connectAndGreet(receive.port);
        await smtp.envelope('large@sender.example');
        smtp.raw('Subject: large\r\n\r\n');
        for (let i = 0; i < blocks; i += 64) {
          const part = Buffer.concat(Array.from({ length: Math.min(64, blocks - i) }, () => block));
          if (!smtp.socket.write(part)) await new Promise((resolve) => smtp.socket.once('drain', resolve));
        }
        smtp.raw('.\r\n');
        await smtp.expect(250, 120_000);
        smtp.close();
      }),
    );
    assert.ok(
      memoryMb('VmHWM') - memoryBeforeMb < 150,
      `${memoryBeforeMb} MB, at most ${memoryMb('VmHWM')} MB`,
    );
    let largeCount = 0;
    for (const name of readdirSync(folder.layout.spoolReady)) {
      const { header, bytes } = await folder.mail(name); // One at a time, to limit the memory of this process.
      if (header.envelope.sender !== 'large@sender.example') continue;
      const content = bytes.subarray(bytes.indexOf('Subject: large'));
      assert.equal(createHash('sha256').update(content).digest('hex'), expectedDigest);
      largeCount += 1;
    }
    assert.equal(largeCount, 8);
  });
});
