/**
 * Stands in for `protect` and `send` of one gateway, as far as the replicated spool can tell: the same files, journal,
 * commands and notifications. A message's content is its list of recipients. `held@…` is quarantined, `later@…` deferred, and
 * any other recipient is delivered when the gateway may deliver. `…-copy@…` gets an additional copy.
 */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { listFileNames } from '#node/cluster/shadow/owner/local-messages.ts';
import { readPriorProgress, removePriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { extractOnHoldParts } from '#node/cluster/shadow/protocol/progress.ts';
import { splitRemainingRecipients } from '#node/mail/pipeline/plan/adopted-message.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { type QueueCommand, queueCommandSchema } from '#node/storage/queue/queue-command.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { listQueue, readRemovedQueueIds } from '#node/storage/queue/queue-listing.ts';
import { journalPath } from '#node/storage/queue/queue-state.ts';
import {
  buildQuarantineId,
  quarantineFilePath,
  writeSidecar,
} from '#node/storage/spool/quarantine-folder.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import type { FakeGateway } from './fake-cluster.ts';

const POLL_MS = 30;

/** Adds `<spoolId> <recipient>` to `delivered`. Returns the function that stops it. */
export function fakePipeline(gateway: FakeGateway, delivered: string[]): () => Promise<void> {
  const { layout } = gateway;
  mkdirSync(layout.queueState, { recursive: true });
  const journal = (line: object): void => appendFileSync(journalPath(layout), `${JSON.stringify(line)}\n`);
  const queueFile = (queueId: string): string => join(layout.queueReady, `${queueId}.sgf`);

  function readRecipients(spoolId: string, path: string): string[] {
    const addresses = readFileSync(path, 'utf8').split(',');
    const progress = readPriorProgress(layout, spoolId);
    const header = {
      envelope: { recipients: addresses.map((address) => ({ address })) },
    } as unknown as SpoolHeader;
    return (progress ? splitRemainingRecipients(header, progress).remaining : header).envelope.recipients.map(
      ({ address }) => address,
    );
  }

  function route(spoolId: string, address: string, index: number): string | null {
    if (address.startsWith('held')) {
      const holdId = buildQuarantineId(spoolId, [address]);
      writeSidecar(layout, {
        v: 1,
        holdId,
        spoolId,
        sender: null,
        recipients: [address],
        sizeBytes: 1,
        reason: 'test',
        heldAtMs: 1,
      });
      writeFileSync(quarantineFilePath(layout, holdId), address);
      return null;
    }
    const queueId = buildQueueId(spoolId, index, [address]);
    if (readRemovedQueueIds(layout).has(queueId)) return queueId; // `send` drops such a file.
    writeFileSync(queueFile(queueId), address);
    const recipients = [{ address, state: 'waiting' }];
    const isOnHold = extractOnHoldParts(readPriorProgress(layout, spoolId)?.sentIds ?? []).has(address);
    const kind = address.includes('-copy@') ? 'copy' : 'mail';
    journal({
      queueId,
      spoolId,
      kind,
      recipients,
      attempts: 1,
      queuedAtMs: 1,
      held: isOnHold,
      lastAnswer: '',
    });
    return queueId;
  }

  async function decide(spoolId: string): Promise<void> {
    const path = join(layout.spoolReady, `${spoolId}.sgf`);
    const retainedPath = join(layout.spoolRetained, `${spoolId}.sgf`);
    if (!existsSync(path)) return;
    const recipients = readRecipients(spoolId, path).map((recipient, index) => {
      const queueId = route(spoolId, recipient, index);
      return {
        recipient,
        copies: queueId ? [{ queueId, deliverTo: recipient }] : [],
        isIncomplete: queueId === null,
      };
    });
    renameSync(path, retainedPath);
    removePriorProgress(layout, spoolId);
    const queued = recipients.flatMap(({ copies }) => copies.map(({ queueId }) => queueId));
    await gateway.notify({
      type: 'decided',
      spoolId,
      recipients,
      queued,
      hasQuarantinedPart: recipients.some(({ isIncomplete }) => isIncomplete),
    });
  }

  async function dequeue(queueId: string): Promise<void> {
    journal({ gone: queueId });
    rmSync(queueFile(queueId), { force: true });
    await gateway.notify({ type: 'dequeued', spoolId: extractSpoolId(queueId)!, queueId });
  }

  async function applyCommand(command: QueueCommand): Promise<void> {
    if (command.command === 'forget') for (const queueId of command.queueIds) journal({ forgotten: queueId });
    if (!('queueId' in command)) return;
    if (command.command === 'delete') return dequeue(command.queueId);
    const state = listQueue(layout).deferred.find(({ queueId }) => queueId === command.queueId);
    if (state) journal({ ...state, held: command.command === 'hold' });
  }

  async function pollOnce(): Promise<void> {
    for (const name of listFileNames(layout.queueCommands).sort()) {
      const path = join(layout.queueCommands, name);
      await applyCommand(queueCommandSchema.parse(JSON.parse(readFileSync(path, 'utf8'))));
      rmSync(path);
    }
    for (const name of listFileNames(layout.spoolReady)) await decide(extractSpoolId(name)!);
    for (const { queueId, recipients, held: isOnHold } of listQueue(layout).deferred) {
      const spoolId = extractSpoolId(queueId)!;
      const { address } = recipients[0]!;
      const [verdict] = await gateway.verdicts(spoolId);
      if (verdict === 'drop') await dequeue(queueId);
      if (verdict !== 'proceed' || isOnHold || address.startsWith('later')) continue;
      delivered.push(`${spoolId} ${address}`);
      await gateway.notify({ type: 'delivered', spoolId, queueId, to: [address] });
      await dequeue(queueId);
    }
  }

  return poll(POLL_MS, pollOnce, (error) => delivered.push(`error: ${error.stack}`));
}
