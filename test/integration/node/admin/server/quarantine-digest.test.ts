/**
 * The daily quarantine digest, with a real log: one of several gateways sends it once a day, and only if the quarantine
 * is not empty.
 */
import assert from 'node:assert/strict';
import type { KeyObject } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  createDigestJob,
  createDigestService,
  type DigestDeps,
} from '#node/admin/features/mail/queue/quarantine-digest.ts';
import { filterQuarantineRows } from '#node/admin/features/mail/queue/quarantined-messages.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import {
  exportRawPublicKey,
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
} from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const DAY_MS = 86_400_000;
const settings = { time: '00:00', zone: 'UTC', to: ['olga@example.org'] };

describe('the daily quarantine digest', () => {
  let gateway: RealParts;
  let key: KeyObject;
  let rows: QuarantineRow[] = [];
  const depsFor = (node: string): DigestDeps => ({
    ...gateway.parts,
    settings: { ...gateway.parts.settings, node },
    queue: {
      listQuarantinedEverywhere: async (query) => {
        const list = filterQuarantineRows(rows, query);
        return { ...list, rows: list.rows.map((row) => ({ ...row, gateway: '' })), partial: [], silent: [] };
      },
    },
  });
  const readQueuedMessages = async (): Promise<string[]> => {
    const folder = gateway.parts.layout.queueReady;
    const texts = (existsSync(folder) ? readdirSync(folder) : []).map(async (name) => {
      const file = await openSealedFile<QueueHeader>(join(folder, name), async (box) =>
        openWithPrivateKey(key, box),
      );
      const text = Buffer.concat([...file.octets.chunks()].map((piece) => Buffer.from(piece))).toString();
      file.close();
      return text;
    });
    return Promise.all(texts);
  };

  before(async () => {
    gateway = await realParts();
    key = importBoxPrivateKey(newBoxKey().privateKey);
    mkdirSync(dirname(gateway.parts.layout.queuePublicKey), { recursive: true });
    mkdirSync(gateway.parts.layout.queueReady, { recursive: true });
    writeFileSync(gateway.parts.layout.queuePublicKey, exportRawPublicKey(key));
  });
  after(() => gateway?.stop());

  it('cannot be sent to an external address', async () => {
    const toExternalAddress = { ...settings, to: ['eve@partner.example'] };
    await assert.rejects(
      createDigestService(gateway.parts).setDigest(toExternalAddress, gateway.asActor('cli')),
      /mail domains/,
    );
  });

  it('is sent by one of two gateways, once a day, and not if the quarantine is empty', async () => {
    const gateways = ['gateway-1', 'gateway-2'].map((node) => createDigestJob(depsFor(node)));
    const pollBoth = (): Promise<unknown> => Promise.all(gateways.map((poll) => poll()));
    rows = [
      quarantineRow('anna@example.org'),
      { ...quarantineRow('eve@partner.example'), rule: '(virus found)' },
      { ...quarantineRow('asked@example.org'), kind: 'sender' },
    ];
    await pollBoth();
    assert.equal((await readQueuedMessages()).length, 0, 'off until it is set');
    await createDigestService(gateway.parts).setDigest(settings, gateway.asActor('cli'));
    await pollBoth();
    assert.equal((await readQueuedMessages()).length, 0, 'its time had already passed when it was set');
    gateway.advance(DAY_MS);
    await pollBoth();
    await pollBoth();
    const [text = '', ...others] = await readQueuedMessages();
    assert.equal(others.length, 0);
    assert.match(text, /To: <?olga@example\.org/);
    assert.match(text, /anna@example\.org/);
    assert.match(decodeQuotedPrintable(text), /example \(virus found\)/);
    assert.match(text, /Subject: .*\(2\)/);
    assert.doesNotMatch(decodeQuotedPrintable(text), /asked@/, 'it waits for its sender');
    gateway.advance(DAY_MS);
    rows = [];
    await pollBoth();
    assert.equal((await readQueuedMessages()).length, 1);
  });
});

const quarantineRow = (sender: string): QuarantineRow => ({
  holdId: 'gateway-1.1.01JDC0A0000000000000000002.0123456789ab',
  spoolId: 'gateway-1.1.01JDC0A0000000000000000002',
  sender,
  recipients: ['otto@old.example'],
  sizeBytes: 900,
  reason: 'held by rule',
  heldAtMs: Date.now(),
  rule: 'Boss reads it',
  kind: 'rule',
});
