/** An operator's request for a quarantined message is stored in its sealed header, and the last request wins. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { buildQueueHeader } from '#node/mail/pipeline/enqueue/build-queue-header.ts';
import { writeToQuarantine } from '#node/mail/pipeline/enqueue/quarantine.ts';
import { applyReleaseRequest } from '#node/mail/protect/quarantine/apply-release-request.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { listQuarantineEntries, quarantineFilePath } from '#node/storage/spool/quarantine-folder.ts';
import {
  exportRawPublicKey,
  importBoxPrivateKey,
  newBoxKey,
  openWithPrivateKey,
} from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-release-')));
after(() => rmSync(layout.root, { recursive: true, force: true }));

it('stores a bounce request in the header, and replaces it with a later release request', async () => {
  const key = importBoxPrivateKey(newBoxKey().privateKey);
  mkdirSync(dirname(layout.spoolPublicKey), { recursive: true });
  writeFileSync(layout.spoolPublicKey, exportRawPublicKey(key));
  const keys = { openSealedKey: async ({ box }: { box: Uint8Array }) => openWithPrivateKey(key, box) };
  const header = {
    v: 1,
    spoolId: newSpoolId('test', 1, Date.now()),
    envelope: { sender: 'ann@example.org', recipients: [{ address: 'bob@partner.example' }] },
    session: { zone: 'inside', receivedAtMs: 0 },
  } as unknown as SpoolHeader;
  const cause = { reason: 'held by rule', waitsFor: [], rule: 'Boss' };
  const octets = toOctets(Buffer.from('Subject: x\r\n\r\nhello\r\n'));
  const { holdId } = await writeToQuarantine(layout, header, octets, header.envelope.recipients, cause);
  const readHeader = async (): Promise<SpoolHeader> => {
    const file = await openSealedFile<SpoolHeader>(quarantineFilePath(layout, holdId), (box) =>
      keys.openSealedKey({ box }),
    );
    file.close();
    return file.header;
  };
  await applyReleaseRequest(layout, keys, holdId, { pastRule: null, sendBack: { text: 'no' } });
  assert.deepEqual((await readHeader()).sendBack, { text: 'no' });
  await applyReleaseRequest(layout, keys, holdId, { pastRule: null });
  assert.equal((await readHeader()).sendBack, undefined);
  const beforeMs = Date.now();
  await applyReleaseRequest(layout, keys, holdId, { pastRule: 'Boss' });
  const queued = buildQueueHeader(
    { header: await readHeader(), domainOwners: {} },
    'id',
    header.envelope,
    'inside',
    'mail',
  );
  assert.ok(queued.createdAtMs >= beforeMs, 'its lifetime counts from the release');
  assert.deepEqual((await readHeader()).pastRules, ['Boss']);
  assert.equal(listQuarantineEntries(layout).length, 1);
});
