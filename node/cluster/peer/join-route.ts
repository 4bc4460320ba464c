/**
 * `POST join`: a gateway presents a token and requests admission. It needs no client certificate.
 *
 * At most JOINS_MAX requests are handled concurrently, each costing one ledger lookup. The response to a wrong secret
 * is delayed by WRONG_TOKEN_DELAY_MS to slow down guessing.
 */
import { setTimeout as wait } from 'node:timers/promises';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import {
  JOIN_BODY_BYTES_MAX,
  type JoinRefusal,
  joinRequestSchema,
} from '#node/cluster/membership/join-protocol.ts';
import { jsonBody, jsonReply, type PeerReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const JOINS_MAX = 8;
const WRONG_TOKEN_DELAY_MS = 1000;

export function joinRoute(cluster: Pick<ClusterClient, 'admit'>, log: Log): PeerRoute {
  let inFlight = 0;
  return {
    method: 'POST',
    prefix: 'join',
    open: true,
    async handle({ body }) {
      if (inFlight >= JOINS_MAX) return { status: 503 };
      inFlight += 1;
      try {
        const request = joinRequestSchema.safeParse(await jsonBody(body, JOIN_BODY_BYTES_MAX));
        if (!request.success) return refusal('malformed');
        const admission = await cluster.admit(request.data);
        if (admission.kind === 'admitted') {
          log.info({ member: request.data.node, role: admission.answer.role }, 'a member was admitted');
          return jsonReply(admission.answer);
        }
        log.warn({ member: request.data.node, refusal: admission.refusal }, 'a member was not admitted');
        if (admission.refusal === 'wrong-token') await wait(WRONG_TOKEN_DELAY_MS);
        return refusal(admission.refusal, admission.detail);
      } finally {
        inFlight -= 1;
      }
    },
  };
}

function refusal(code: JoinRefusal, detail = ''): PeerReply {
  return jsonReply({ refusal: code, detail }, 403);
}
