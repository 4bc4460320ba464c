/** Queues an alert email on this gateway or, while it is stopped, its disk is full or its `send` process is down, on another gateway. */

import { z } from 'zod';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import {
  definePeerRequest,
  type PeerHandler,
  peerHandler,
  sendRequest,
} from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { type InternalNotice, sendInternalNotice } from '#node/mail/notices/send-notice.ts';
import { isAlive } from '#node/platform/ipc/heartbeat.ts';
import { readRunLevel } from '#node/platform/levels/run-level.ts';

const ALERT_EMAIL = definePeerRequest(
  'alarm-mail',
  z.object({
    mail: z.object({ to: z.string(), subject: z.string(), lines: z.array(z.string()).readonly() }),
  }),
  z.object({ isQueued: z.boolean() }),
);

export interface EmailDeps extends Pick<ServiceDeps, 'settings' | 'layout' | 'models'> {
  readonly gateways: Pick<OtherGateways, 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
  readonly nowMs: () => number;
}

/** Rejects with a message for the operator if no gateway can send it. */
export async function sendAlertEmail(deps: EmailDeps, email: InternalNotice): Promise<void> {
  const outage = await queueLocally(deps, email);
  if (outage === null) return;
  // Sequentially, so that only one gateway sends it.
  for (const { response: node } of await deps.gateways.queryAll(async (liveNode) => liveNode)) {
    const response =
      node === null ? null : await sendRequest(deps.peerProxy, node, ALERT_EMAIL, { mail: email });
    if (response?.isQueued) return;
  }
  throw new Error(`${outage}, and no other gateway can send the email`);
}

export function alertEmailHandler(deps: EmailDeps): PeerHandler {
  return peerHandler(ALERT_EMAIL, async ({ mail: email }) => {
    const isChannel = deps.models.alertChannels
      .all()
      .some(({ kind, target }) => kind === 'mail' && target === email.to);
    return { isQueued: isChannel && (await queueLocally(deps, email)) === null };
  });
}

/** Returns why this gateway cannot deliver the email, or null once it is queued. */
async function queueLocally(deps: EmailDeps, email: InternalNotice): Promise<string | null> {
  const { layout } = deps;
  if (readRunLevel(layout)?.level === 'stopped') return 'this gateway is stopped';
  if (!(await isAlive(layout.sendHeartbeatSocket))) return 'the send process is not running';
  return sendInternalNotice(deps, email).then(
    () => null,
    (error: Error) => `this gateway cannot queue mail (${error.message})`,
  );
}
