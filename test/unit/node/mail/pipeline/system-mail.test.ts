/** Queueing the messages that the gateway itself writes, also after an interruption. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { onHoldMarker } from '#node/cluster/shadow/protocol/progress.ts';
import {
  listUnsentSystemMail,
  packSystemMail,
  systemMailId,
} from '#node/mail/pipeline/handover/system-mail.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';

const PATIENT = 'pat@client.example';
const header = (queueId: string, kind: string) =>
  ({ queueId, kind, traceId: 'message', envelope: { recipients: [{ address: PATIENT }] } }) as QueueHeader;

/** A record for each of two webmail servers, followed by one invitation. */
function invitation(attempt: number) {
  const then = [{ header: header('invitation', 'mail'), mail: btoa('Welcome') }];
  return ['first', 'second'].map((server) => ({
    header: { ...header(`${server}-${attempt}`, 'notice'), then },
    chunks: [Buffer.from(server)],
  }));
}

const spoolId = `gw-1.1.${systemMailId(invitation(1))}`;
const file = packSystemMail(spoolId, invitation(1), 0);
const [firstId, secondId] = file.entries.map((entry) => entry.header.queueId) as [string, string];
const invitationId = file.entries[0]!.header.then![0]!.header.queueId;

const listRemaining = (sentIds: string[], bounced: string[] = []) =>
  listUnsentSystemMail(
    { header: file.header, octets: toOctets(file.content) },
    { recipients: new Set(), waiting: [], sentIds: new Set(sentIds), bounced: new Set(bounced) },
    1000,
  );
const listUnsentEntries = (sentIds: string[]) => listRemaining(sentIds).entries;
const listUnsentIds = (sentIds: string[]) => listUnsentEntries(sentIds).map((entry) => entry.header.queueId);

it('derives queue IDs from the spool ID, which is the same for a repeated invitation', () => {
  assert.deepEqual([firstId, secondId, invitationId].map(extractSpoolId), [spoolId, spoolId, spoolId]);
  assert.equal(systemMailId(invitation(2)), systemMailId(invitation(1)));
  assert.equal(file.entries[0]!.header.traceId, 'message');
});

it('queues exactly the entries that have not been sent', () => {
  assert.equal(JSON.stringify(listUnsentEntries([])), JSON.stringify(file.entries));
  assert.deepEqual(listUnsentIds([firstId]), [invitationId, secondId]);
  assert.deepEqual(listUnsentIds([firstId, secondId]), [invitationId]);
  assert.equal(listUnsentEntries([firstId, secondId])[0]!.header.createdAtMs, 1000);
  assert.equal(listUnsentEntries([firstId, invitationId])[0]!.header.then, undefined);
  assert.deepEqual(listUnsentIds([firstId, secondId, invitationId]), []);
});

it('keeps the invitation on hold if an operator has held or bounced it', () => {
  const { entries, toBounce } = listRemaining([firstId, secondId], [PATIENT]);
  assert.equal(entries[0]!.header.onHold, true);
  assert.deepEqual(toBounce, [invitationId]);
  assert.equal(listUnsentEntries([firstId, secondId, onHoldMarker([PATIENT])])[0]!.header.onHold, true);
});

it('keeps only the held entry on hold if there is one for each webmail server', () => {
  const [first, second, ...others] = listUnsentEntries([onHoldMarker([secondId])]);
  assert.equal(first!.header.onHold, undefined);
  assert.equal(second!.header.onHold, true);
  assert.deepEqual(others, []);
});
