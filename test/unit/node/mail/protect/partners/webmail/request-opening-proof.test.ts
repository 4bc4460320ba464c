/** Which reports of an opening in webmail lead to a proof. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { requestOpeningProof } from '#node/mail/protect/partners/webmail/request-opening-proof.ts';
import type { MessageMetadata } from '#node/partners/webmail/protocol/message-metadata.ts';
import { parseNoteHeader, toNoteHeader } from '#node/partners/webmail/protocol/notes.ts';
import { listProofRequests, removeProofRequest } from '#node/storage/queue/proof-requests.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { MAILBOX } from '#test/support/node/partners/webmail/store-folder.ts';
import { memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

it('requests a proof only for the first opening, and again only if that report is retried', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-opening-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const layout = { queueReports: join(folder, 'reports'), spoolPublicKey: join(folder, 'spool.pub') };
  writeFileSync(layout.spoolPublicKey, newBoxKey().publicKey);
  const ledger = memoryLedger();
  const pdf = { recipient: 'mia@client.example', item: 'm.1', holdsFiles: false };
  const metadata = { evidence: 'sealed', pdf } as MessageMetadata;

  async function countRequests(node: string, item: string, atMs: number): Promise<number> {
    const ports = { node, ledger, layout, nowMs: () => 9000 };
    await requestOpeningProof(ports as never, { note: 'read', mailbox: MAILBOX, item, atMs }, metadata, null);
    const ids = listProofRequests(layout);
    for (const id of ids) removeProofRequest(layout, id);
    return ids.length;
  }

  assert.equal(await countRequests('gateway-1', 'm.1', 1000), 1);
  assert.equal(await countRequests('gateway-1', 'm.2', 2000), 0, 'the other online copy');
  assert.equal(await countRequests('gateway-1', 'm.1', 3000), 0, 'another webmail server');
  assert.equal(await countRequests('gateway-2', 'm.1', 1000), 0, 'another gateway');
  assert.equal(await countRequests('gateway-1', 'm.1', 1000), 1, 'a retry after a crash');
});

it('stores the sign-in methods outside the part of the header that an earlier release parses', () => {
  const released = { note: 'read', mailbox: MAILBOX, item: 'm.1', atMs: 1000 } as const;
  const header = toNoteHeader({ ...released, signIn: ['email'] });
  assert.deepEqual(header.told, released);
  assert.deepEqual(parseNoteHeader(header), { ...released, signIn: ['email'] });
});
