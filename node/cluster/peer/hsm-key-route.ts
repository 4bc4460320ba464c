/**
 * Remote operations on HSM keys. `POST resident-key` has this gateway's `keys` process perform one operation, and
 * `requestHsmOperation` sends one to other gateways.
 *
 * The response is 200 with the result, or 409 with an error `code`. The status never depends on the contents of a
 * ciphertext.
 */

import { KEY_NOT_IN_HSM_MESSAGE } from '#domain/policy/planning/quarantine-reason.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { type ClosableRoute, jsonReply, readWholeBody } from '#node/cluster/peer/link/peer-route.ts';
import { parseHsmProblem } from '#node/pki/hsm/hsm-problem.ts';
import {
  type ForwardedOperationsPort,
  type ForwardRequest,
  type HsmOperation,
  type HsmResult,
  operationTimeoutMs,
} from '#node/pki/keys/forwarding-port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';
import { type ClusterMember, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';

const BODY_BYTES_MAX = 16 * 1024 * 1024; // Enough to sign a CRL with 400,000 serial numbers.
const IN_FLIGHT_MAX = 256; // Requests beyond what an HSM can handle within the timeout are rejected immediately.

export function hsmKeyRoute(layout: Pick<Layout, 'keysGatewaysSocket'>): ClosableRoute {
  const keys = createIpcClient<ForwardedOperationsPort>(layout.keysGatewaysSocket);
  let inFlight = 0;
  return {
    route: {
      method: 'POST',
      prefix: 'resident-key',
      async handle({ from, body }) {
        if (inFlight >= IN_FLIGHT_MAX) return jsonReply({ code: 'unavailable', message: 'too busy' }, 409);
        inFlight += 1;
        try {
          const bytes = await readWholeBody(body, BODY_BYTES_MAX);
          const operation = bytes && (decodeFrame(bytes) as HsmOperation | null); // `keys` validates it.
          if (!operation) return { status: 400 };
          const response = await keys.call('performForGateway', { gateway: from, operation });
          return { status: 200, body: encodeFrame({ answer: response }) };
        } catch (error) {
          const { code, message } = error as Error & { readonly code?: string };
          return jsonReply({ code: code === 'disconnected' ? 'unavailable' : code, message }, 409);
        } finally {
          inFlight -= 1;
        }
      },
    },
    close: () => keys.close(),
  };
}

/** The other current gateways, live ones first because trying a dead one costs seconds. */
export function candidateGateways(
  view: {
    readonly self: string;
    readonly members: readonly Pick<ClusterMember, 'node' | 'role' | 'alive'>[];
  } | null,
): string[] {
  const others = view ? listOtherGateways(view) : [];
  return others.toSorted((a, b) => Number(b.alive) - Number(a.alive)).map(({ node }) => node);
}

/**
 * Tries the gateways in turn until one succeeds. `members` lists all other gateways. Rejects with KeysError:
 * `unavailable` if none can do it now, otherwise the problem with the request.
 */
export async function requestHsmOperation(
  client: Pick<PeerClient, 'request'>,
  members: readonly string[],
  { gateways, operation }: ForwardRequest,
): Promise<HsmResult> {
  const deadlineMs = performance.now() + operationTimeoutMs(operation);
  const candidates = gateways === null ? members : members.filter((node) => gateways.includes(node));
  const body = encodeFrame(operation);
  const reasons: string[] = [];
  let unsupportedCount = 0; // HSMs that cannot do this with the key. Another one might.
  for (const [index, node] of candidates.entries()) {
    // Split the remaining time, so that one that hangs leaves some for the others.
    const timeoutMs = Math.max(1, Math.round((deadlineMs - performance.now()) / (candidates.length - index)));
    try {
      const response = await client.request(node, { method: 'POST', path: '/resident-key', body, timeoutMs });
      if (response.status === 200) return (decodeFrame(response.body) as { answer: HsmResult }).answer;
      const { code, message } = response.status === 409 ? JSON.parse(response.body.toString('utf8')) : {};
      if (code === 'wrong-key-type') unsupportedCount += 1;
      if (code === 'malformed' || unsupportedCount === candidates.length) throw new KeysError(code, message);
      reasons.push(`${node}: ${message ?? `status ${response.status}`}`); // An older version responds with 404.
    } catch (error) {
      if (error instanceof KeysError) throw error;
      reasons.push(`${node}: ${(error as Error).message}`);
    }
  }
  const detail = reasons.length === 0 ? KEY_NOT_IN_HSM_MESSAGE : reasons.join('; ');
  throw new KeysError(
    'unavailable',
    `the key is in the HSM of another gateway: ${detail}`,
    parseHsmProblem(detail),
  );
}

/** Returns null if the bytes are not a frame. */
function decodeFrame(bytes: Buffer): unknown {
  let decoded: unknown = null;
  try {
    createFrameReader((message) => {
      decoded = message;
    })(bytes);
  } catch {
    return null;
  }
  return decoded;
}
