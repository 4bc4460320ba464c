/**
 * Executing a command on the real log: conflicts, retries and rejections.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { LogError } from '#consensus/event-log.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { type MailDomainCommand, mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { execute, RETRIES_MAX } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { collect, openLog, removeFolder, scratchFolder } from '#test/support/consensus/scratch-log.ts';

let folder: string;
let log: LevelEventLog;
let ledger: Pick<LedgerPort, 'readStream' | 'append'>;
before(async () => {
  folder = await scratchFolder();
  log = await openLog(folder);
  ledger = {
    readStream: (stream) => collect(log.readStream(stream)),
    append: (batch, expect) => log.append(batch, { expect }),
  };
});
after(async () => {
  await log.close();
  await removeFolder(folder);
});

const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'en' } as const;
const meta = (requestId: string) => ({ requestId, actor: 'operator/ada', reason: 'new customer', atMs: 5 });
const add = (domain: string): MailDomainCommand => ({ type: 'AddMailDomain', domain, settings, at: 5 });
const run = (domain: string, command: MailDomainCommand, requestId: string, port = ledger) =>
  execute(port, mailDomainDecider, mailDomainStream(domain), command, meta(requestId));

describe('a command', () => {
  it('is recorded with its actor, reason and time', async () => {
    const result = await run('a.example', add('a.example'), 'r1');
    assert.ok(result.kind === 'done');
    assert.equal(result.version, 1);
    assert.equal(result.state.status, 'active');
    const [event] = await ledger.readStream('mail-domain/a.example');
    assert.equal(event!.kind, 'MailDomainAdded');
    assert.equal(event!.actor, 'operator/ada');
    assert.equal(event!.reason, 'new customer');
    assert.equal(event!.atMs, 5);
    assert.equal(event!.schema, 1);
  });
  it('records nothing if it is rejected, and returns the rejection as a value', async () => {
    assert.deepEqual(await run('a.example', add('a.example'), 'r2'), {
      kind: 'refused',
      refusal: 'already-ours',
    });
    assert.equal((await ledger.readStream('mail-domain/a.example')).length, 1);
  });
  it('succeeds and is recorded once if it is repeated with its request ID', async () => {
    const repeated = await run('a.example', add('a.example'), 'r1');
    assert.ok(repeated.kind === 'done');
    assert.deepEqual(repeated.events, []);
    assert.equal(repeated.version, 1);
  });
  it('records nothing if it changes nothing', async () => {
    const result = await run('a.example', { type: 'ChangeMailDomain', settings, at: 6 }, 'r3');
    assert.ok(result.kind === 'done');
    assert.deepEqual(result.events, []);
    assert.equal(result.version, 1);
  });
  it('is decided again on the new state if it loses a race', async () => {
    const results = await Promise.all(
      [1, 2, 3, 4].map((i) => run('b.example', add('b.example'), `race-${i}`)),
    );
    assert.equal(results.filter((r) => r.kind === 'done').length, 1);
    assert.equal(results.filter((r) => r.kind === 'refused' && r.refusal === 'already-ours').length, 3);
  });
  it('fails with a version conflict once its retries are used up', async () => {
    let appends = 0;
    const contested = {
      readStream: ledger.readStream,
      append: async () => {
        appends += 1;
        throw new LogError('version-conflict', 'the stream has changed');
      },
    };
    await assert.rejects(run('c.example', add('c.example'), 'r5', contested), { code: 'version-conflict' });
    assert.equal(appends, RETRIES_MAX + 1);
  });
  it('is retried if its response is lost', async () => {
    let losesResponse = true;
    const unreliable = {
      readStream: ledger.readStream,
      append: async (...args: Parameters<LedgerPort['append']>) => {
        const appended = await ledger.append(...args);
        if (!losesResponse) return appended;
        losesResponse = false;
        throw new LogError('unresolved', 'lost');
      },
    };
    assert.equal((await run('d.example', add('d.example'), 'r6', unreliable)).kind, 'done');
    assert.equal((await ledger.readStream('mail-domain/d.example')).length, 1);
  });
});
