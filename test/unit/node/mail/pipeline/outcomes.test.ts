/** The encrypted outcomes and notices that are sent to the gateway that holds a message's replica. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { MessageRegistry } from '#node/cluster/shadow/owner/message-registry.ts';
import { extractNotices, mergeProgress } from '#node/cluster/shadow/protocol/progress.ts';
import {
  listUnsentNotices,
  openOutcomes,
  sealNotices,
  sealOutcome,
} from '#node/mail/pipeline/handover/sealed-outcome.ts';
import { filterUnfinishedOutcomes } from '#node/mail/pipeline/handover/unfinished-outcomes.ts';

const BOB = 'bob@client.example';
const ARCHIVE = 'archive@example.org';
const newHeader = () => ({ outcomeKey: randomBytes(32).toString('base64') });
const notice = (queueId, text) => ({ header: { queueId, kind: 'notice' }, chunks: [Buffer.from(text)] });

/** `copies` maps each queue id to its address. */
function outcome(copies, { encrypt = 'smime', header = {}, ...rest } = {}) {
  const plan = {
    recipient: BOB,
    copies: Object.values(copies).map((deliverTo) => ({ deliverTo, protection: { encrypt } })),
  };
  const queued = Object.keys(copies).map((queueId, pass) => ({ pass, group: pass, queueIds: [queueId] }));
  return { header, recipients: [{ plan, queued, ...rest }] };
}

const listUnfinished = (outcomes, ...sentIds) =>
  filterUnfinishedOutcomes(outcomes, new Set([BOB]), new Set(sentIds))
    .flatMap(({ recipients }) => recipients)
    .flatMap(({ queued, held }) => [
      ...queued.flatMap(({ queueIds }) => queueIds),
      ...(held ? ['held'] : []),
    ]);

describe('outcomes', () => {
  it('can be decrypted only with the key of their message', () => {
    const header = newHeader();
    const first = outcome({ own: BOB });
    const markers = new Set(sealOutcome(header, first));
    assert.deepEqual(openOutcomes(header, markers), [first]);
    assert.deepEqual(openOutcomes(newHeader(), markers), []);
  });

  it('count as unfinished until they are sent, and a TLS copy even afterwards because it may have failed', () => {
    assert.deepEqual(listUnfinished([outcome({ archived: ARCHIVE, own: BOB })], 'own'), ['archived']);
    assert.deepEqual(listUnfinished([outcome({ own: BOB }, { encrypt: 'tls' })], 'own'), ['own']);
  });

  it('are replaced by a later run, except for the copies that it did not make', () => {
    const first = outcome({ archived: ARCHIVE, own: BOB });
    assert.deepEqual(listUnfinished([outcome({}, { held: { reason: 'key' } }), first]), ['archived', 'own']);
    for (const later of [{ header: { tlsFailure: 'expired' } }, { decision: { served: [ARCHIVE] } }])
      assert.deepEqual(listUnfinished([first, outcome({ again: BOB }, later)]), ['archived', 'again']);
  });
});

describe('notices', () => {
  it('stay encrypted on the gateway that holds the replica until the last one has been sent', () => {
    const header = newHeader();
    const notices = [notice('password', 'Passwort für Bob'), notice('alert', 'logo'.repeat(20_000))];
    const markers = sealNotices(header, notices);
    assert.ok(!Buffer.from(extractNotices(markers)[0], 'base64').includes('Passwort'));
    const registry = new MessageRegistry(() => 0n);
    registry.register('id', 'holder');
    let atHolder = null;
    const report = (notification) => {
      registry.apply({ spoolId: 'id', ...notification });
      const progress = registry.unsentProgress('id');
      registry.markProgressSent(progress);
      atHolder = mergeProgress(atHolder, progress);
      return listUnsentNotices(header, new Set(atHolder.left));
    };
    const decided = {
      type: 'decided',
      recipients: [],
      queued: ['own', 'password', 'alert'],
      hasQuarantinedPart: false,
    };
    assert.deepEqual(
      report({ ...decided, markers: [...markers, ...sealOutcome(header, outcome({ own: BOB }))] }),
      notices,
    );
    assert.deepEqual(report({ type: 'dequeued', queueId: 'alert' }), [notices[0]]);
    report({ type: 'dequeued', queueId: 'password' });
    assert.deepEqual(extractNotices(atHolder.left), []);
  });
});
