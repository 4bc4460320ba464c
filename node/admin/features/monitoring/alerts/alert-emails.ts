/**
 * Queues an alert email on this gateway or, while it is stopped or its `send` process is down, on another gateway. The request uses
 * the same `peer` route as queries about queued messages.
 */
import { z } from 'zod';
import type { OtherGateways } from '#node/admin/server/api/other-gateways.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { OthersClient } from '#node/cluster/peer/others-client.ts';
import { PEER_QUERY_TIMEOUT_MS } from '#node/cluster/peer/others-wire.ts';
import { type InternalNotice, sendInternalNotice } from '#node/mail/protect/notices/system-mail.ts';
import { isAlive } from '#node/platform/ipc/heartbeat.ts';
import { readRunLevel } from '#node/platform/levels/run-level.ts';

const questionSchema = z.object({
  ask: z.literal('alarm-mail'),
  mail: z.object({ to: z.string(), subject: z.string(), lines: z.array(z.string()) }),
});

interface Answer {
  readonly isQueued: boolean;
}

export interface MailParts extends Pick<ServiceDeps, 'settings' | 'layout' | 'models'> {
  readonly gateways: Pick<OtherGateways, 'ask'>;
  readonly others: Pick<OthersClient, 'waiting'>;
  readonly nowMs: () => number;
}

/** Rejects with a message for the operator if no gateway can send it. */
export async function sendAlarmMail(parts: MailParts, mail: InternalNotice): Promise<void> {
  const halt = await haltOf(parts);
  if (halt === null) return sendInternalNotice(parts, mail);
  const question = JSON.stringify({ ask: 'alarm-mail', mail });
  // Sequentially, so that only one gateway sends it.
  for (const { answer: node } of await parts.gateways.ask(async (alive) => alive)) {
    const text = node === null ? null : await parts.others.waiting(node, question, PEER_QUERY_TIMEOUT_MS);
    if (text !== null && (JSON.parse(text) as Answer).isQueued) return;
  }
  throw new Error(`${halt}, and no other gateway can send the email`);
}

/** Handles another gateway's request. Returns null for requests of other kinds. */
export function answerAlarmMail(parts: MailParts, asked: unknown): Promise<Answer> | null {
  const mail = questionSchema.safeParse(asked).data?.mail;
  return mail ? take(parts, mail) : null;
}

async function take(parts: MailParts, mail: InternalNotice): Promise<Answer> {
  const isChannel = parts.models.alarmChannels
    .all()
    .some(({ kind, target }) => kind === 'mail' && target === mail.to);
  if (!isChannel || (await haltOf(parts)) !== null) return { isQueued: false };
  await sendInternalNotice(parts, mail);
  return { isQueued: true };
}

/** Why this gateway cannot deliver mail, or null. */
async function haltOf({ layout }: MailParts): Promise<string | null> {
  if (readRunLevel(layout)?.level === 'stopped') return 'this gateway is stopped';
  return (await isAlive(layout.sendPulseSocket)) ? null : 'the send process is not running';
}
