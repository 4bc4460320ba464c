/**
 * Who may preview a quarantined message. `protect` decrypts one only after the preview is recorded in the event log.
 * The message is on another gateway than the operator.
 */

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { ROLES } from '#domain/admin/operators/role.ts';
import { previewSetting } from '#domain/admin/settings/log-settings.ts';
import { messageActionsDecider, messageStream } from '#domain/mail/message-actions.ts';
import { createClusterQueue } from '#node/admin/features/mail/queue/cluster-queue.ts';
import { createLocalQueue, type LocalQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { createPreviewService } from '#node/admin/features/mail/queue/preview-service.ts';
import { queueHandlers } from '#node/admin/features/mail/queue/queue-handlers.ts';
import { ACCESS_RULES } from '#node/admin/server/admin-router.ts';
import { PERMISSIONS } from '#node/admin/server/api/access-rules.ts';
import { perform, recordSetting } from '#node/admin/server/api/service-deps.ts';
import { scopesAllowing } from '#node/admin/server/rest/token-scope.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { createProtectClient } from '#node/mail/protect/port/client.ts';
import { createPreviewGate } from '#node/mail/protect/quarantine/preview-gate.ts';
import { serveQuarantine } from '#node/mail/protect/quarantine/quarantine-server.ts';
import {
  allocateDamagedHoldId,
  buildQuarantineId,
  quarantineFilePath,
  writeSidecar,
} from '#node/storage/spool/quarantine-folder.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';

const PREVIEW = {
  fields: [{ name: 'Subject', value: 'Discharge letter' }],
  parts: [],
  isDecrypted: false,
  isCut: false,
};

const REFUSED = { code: 'not-allowed' };

async function startTwoGateways(t: TestContext) {
  const { parts, asActor, advance, stop } = await realParts();
  const { layout, ledger, nowMs, log } = parts;
  const spoolId = newSpoolId('two', 1, Date.now());
  mkdirSync(layout.spoolQuarantine, { recursive: true });
  function addToQuarantine(holdId: string): string {
    writeFileSync(quarantineFilePath(layout, holdId), '');
    const envelope = { sender: 'anna@example.org', recipients: ['otto@old.example'], organisation: 'town' };
    writeSidecar(layout, { v: 1, holdId, spoolId, ...envelope, sizeBytes: 0, reason: 'test', heldAtMs: 1 });
    return holdId;
  }
  const runPreview = async () => ({ kind: 'done', report: PREVIEW }) as const;
  const server = await serveQuarantine(
    layout,
    { run: runPreview } as never,
    createPreviewGate(ledger, nowMs),
    {} as never,
    log,
  );
  const quarantine = createProtectClient(layout);
  t.after(async () => {
    quarantine.close();
    await server.close();
    await stop();
  });
  const remoteQueue = createLocalQueue({
    ...parts,
    quarantine,
    journal: { write() {} },
    traces: {} as never,
  });
  const gateways = {
    isStandalone: false,
    self: () => ({ node: 'one', name: 'gw-1' }),
    queryAll: async (query: (node: string) => unknown) => [
      { node: 'two', name: 'gw-2', response: await query('two') },
    ],
  } as unknown as OtherGateways;
  const emptyQueue = { listQuarantined: () => [], findCandidates: () => [] } as unknown as LocalQueue;
  const queue = createClusterQueue(emptyQueue, gateways, async (_, query) =>
    JSON.stringify(await createPeerRequestDispatcher(queueHandlers(remoteQueue))(JSON.parse(query))),
  );
  return {
    asActor,
    advance,
    quarantine,
    parts,
    service: createPreviewService({ ...parts, queue }),
    holdId: addToQuarantine(buildQuarantineId(spoolId, ['a'])),
    otherId: addToQuarantine(buildQuarantineId(spoolId, ['b'])),
    damagedId: addToQuarantine(allocateDamagedHoldId(layout, spoolId)),
    readRecordedEvents: async () =>
      (await ledger.readStream(messageStream(spoolId))).map(({ kind, actor, reason }) => ({
        kind,
        actor,
        reason,
      })),
    /** Returns the request's ID. */
    async recordAction(
      part: string,
      reason = 'test',
      type: 'HeldMailPreviewed' | 'HeldMailReturned' = 'HeldMailPreviewed',
    ) {
      const actor = asActor('anna', reason);
      const action = { type, part, sender: null, recipients: [], at: actor.atMs };
      await perform(
        parts,
        messageActionsDecider,
        messageStream(spoolId),
        { type: 'RecordAction', action },
        actor,
      );
      return actor.requestId;
    },
  };
}

describe('the preview of a quarantined message', () => {
  const isAllowed = (rights: object, name = 'queue.preview'): boolean =>
    ACCESS_RULES.allowedProcedures({ roles: [], organisation: null, ...rights }).has(name);

  it('is allowed for administrators and no other role', () => {
    assert.deepEqual(
      ROLES.filter((role) => isAllowed({ roles: [role] })),
      ['administrator'],
    );
  });

  it('is allowed by one permission, which lists the quarantine but changes nothing', () => {
    const permissions = PERMISSIONS.map(({ name }) => name).filter((name) =>
      isAllowed({ permissions: [name] }),
    );
    assert.deepEqual(permissions, ['see-quarantined-content']);
    assert.equal(isAllowed({ permissions }, 'queue.heldEverywhere'), true);
    assert.equal(isAllowed({ permissions }, 'queue.release'), false);
    assert.equal(isAllowed({ permissions }, 'queue.setPreview'), false);
  });

  it('is allowed for an API token only if its scope names the procedure', () => {
    const procedure = ACCESS_RULES.procedures.find(({ name }) => name === 'queue.preview')!;
    assert.deepEqual(scopesAllowing(procedure), ['queue.preview']);
  });

  it('is off until it is turned on, and recorded only if the message can be decrypted', async (t) => {
    const { service, asActor, holdId, damagedId, readRecordedEvents, parts } = await startTwoGateways(t);
    await assert.rejects(service.show({ holdId }, asActor('anna')), /turned off/);
    await recordSetting(parts, previewSetting, true, asActor('admin'));
    await assert.rejects(service.show({ holdId: damagedId }, asActor('anna')), /damaged/);
    await assert.rejects(service.show({ holdId: holdId.slice(0, -1) }, asActor('anna')), { code: 'unknown' });
    await assert.rejects(service.show({ holdId, organisation: 'first' }, asActor('anna')), {
      code: 'unknown',
    });
    assert.deepEqual(await readRecordedEvents(), []);
    assert.deepEqual(
      await service.show({ holdId, organisation: 'town' }, asActor('anna', 'case 7')),
      PREVIEW,
    );
    assert.deepEqual(await readRecordedEvents(), [
      { kind: 'HeldMailPreviewed', actor: 'operator/anna', reason: 'case 7' },
    ]);
  });

  it('is refused by `protect` unless it is turned on and was recorded for that message with a reason', async (t) => {
    const { asActor, holdId, otherId, recordAction, quarantine, parts } = await startTwoGateways(t);
    const requestPreview = (requestId: string) => quarantine.preview({ holdId, requestId });
    await assert.rejects(requestPreview(await recordAction(holdId)), /turned off/);
    await recordSetting(parts, previewSetting, true, asActor('admin'));
    await assert.rejects(requestPreview('never recorded'), REFUSED);
    await assert.rejects(requestPreview(await recordAction(otherId)), REFUSED);
    await assert.rejects(requestPreview(await recordAction(holdId, '')), REFUSED);
    await assert.rejects(requestPreview(await recordAction(holdId, 'test', 'HeldMailReturned')), REFUSED);
  });

  it('is returned by `protect` once per recorded request, even after a restart, and only within a minute', async (t) => {
    const { asActor, advance, holdId, recordAction, quarantine, parts } = await startTwoGateways(t);
    const requestPreview = (requestId: string) => quarantine.preview({ holdId, requestId });
    await recordSetting(parts, previewSetting, true, asActor('admin'));
    const first = await recordAction(holdId);
    const second = await recordAction(holdId);
    const results = await Promise.allSettled([requestPreview(first), requestPreview(first)]);
    assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
    advance(1000);
    const gateAfterRestart = createPreviewGate(parts.ledger, parts.nowMs);
    await assert.rejects(gateAfterRestart({ holdId, requestId: first }), REFUSED);
    advance(60_000);
    await assert.rejects(requestPreview(second), REFUSED);
  });
});
