/** The requests with which one gateway reads another's host state, or has it run an action. */

import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import { type MachineRequest, type MachineState, machineRequest } from './system-types.ts';

const REMOTE_ACTION_TIMEOUT_MS = 90_000; // Extended during a restart, for as long as the process is starting.
const POLL_MS = 500;
const actorSchema = z.object({
  actor: z.string(),
  reason: z.string(),
  requestId: z.string(),
  atMs: z.number(),
});

export type PeerProxy = Pick<PeerProxyClient, 'adminRequest'>;

interface HostResponse {
  readonly state?: MachineState;
  readonly refused?: string;
  readonly messageCode?: unknown;
}

export const HOST_STATE = definePeerRequest('machine', z.object({}), z.custom<HostResponse>());
export const HOST_ACTION = definePeerRequest(
  'machine-act',
  z.object({ request: machineRequest, by: actorSchema }),
  z.custom<HostResponse>(),
);

export function toRefusalResponse(error: unknown): HostResponse {
  if (error instanceof AdminRefusal) return { refused: error.message, messageCode: error.messageCode };
  throw error;
}

/** A restart may outlast the request, and `peer` cannot answer for its own, so a new start time serves as confirmation. */
export async function runRemotely(
  peerProxy: PeerProxy,
  node: string,
  request: MachineRequest,
  actor: Actor,
): Promise<HostResponse | null> {
  const before =
    request.act === 'restart' ? await readRemoteProcess(peerProxy, node, request.process) : undefined;
  let deadlineMs = performance.now() + REMOTE_ACTION_TIMEOUT_MS;
  const response = await sendRequest(
    peerProxy,
    node,
    HOST_ACTION,
    { request, by: actor },
    REMOTE_ACTION_TIMEOUT_MS,
  );
  if (response !== null || before === undefined) return response;
  do {
    await sleep(POLL_MS);
    const current = await readRemoteProcess(peerProxy, node, before.name);
    if (current?.isUp && current.sinceMs !== before.sinceMs) return {};
    if (current?.isStarting) deadlineMs = performance.now() + REMOTE_ACTION_TIMEOUT_MS;
  } while (performance.now() < deadlineMs);
  return null;
}

async function readRemoteProcess(peerProxy: PeerProxy, node: string, process: string) {
  const response = await sendRequest(peerProxy, node, HOST_STATE, {});
  return response?.state?.processes.find(({ name }) => name === process);
}
