/** The routes through which gateways join the cluster, or return to it from an older generation. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { ReadmitResponse } from '#node/cluster/membership/generation/adopt-generation.ts';
import type { GenerationResponse } from '#node/cluster/membership/generation/newer-generation.ts';
import {
  JOIN_BODY_BYTES_MAX,
  type JoinRefusal,
  joinRequestSchema,
  readmitRequestSchema,
  SHADOW_HEADER,
} from '#node/cluster/membership/join-protocol.ts';
import {
  jsonReply,
  type PeerReply,
  type PeerRoute,
  readJsonRequestBody,
} from '#node/cluster/peer/link/peer-route.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const READMIT_BODY_BYTES_MAX = 64 * 1024; // Four public keys.
const CONCURRENT_JOINS_MAX = 8;
const WRONG_TOKEN_DELAY_MS = 1000;

/**
 * `GET generation` returns this gateway's generation and whether the gateway in `?about=` was removed. It needs no
 * authentication, so that a removed gateway can learn that it must stop. `POST generation` readmits a member from an
 * older generation. A generation is the life of one etcd cluster; recovering from a lost majority starts the next.
 */
export function generationRoutes(cluster: Pick<ClusterClient, 'view' | 'readmit'>, log: Log): PeerRoute[] {
  return [
    {
      method: 'GET',
      prefix: 'generation',
      open: true,
      async handle({ query }) {
        const { generation, self, formerMembers } = await cluster.view();
        const removed = formerMembers.some(({ node }) => node === query.get('about'));
        return jsonReply({ generation, node: self, removed } satisfies GenerationResponse);
      },
    },
    {
      method: 'POST',
      prefix: 'generation',
      async handle({ from, body }) {
        const request = readmitRequestSchema.safeParse(
          await readJsonRequestBody(body, READMIT_BODY_BYTES_MAX),
        );
        if (!request.success) return { status: 400 };
        const readmission = await cluster.readmit(from, request.data);
        if (readmission.kind === 'refused') return jsonReply(readmission, 503);
        const { onChain } = readmission;
        log.info({ member: from, onChain }, 'a member was readmitted to this generation');
        return jsonReply({ answer: readmission.response, onChain } satisfies ReadmitResponse);
      },
    },
  ];
}

/**
 * `POST join`: a gateway presents a token and requests admission. It needs no client certificate.
 *
 * At most CONCURRENT_JOINS_MAX requests are handled concurrently, each costing one ledger lookup. The response to a wrong secret
 * is delayed by WRONG_TOKEN_DELAY_MS to slow down guessing.
 */
export function joinRoute(cluster: Pick<ClusterClient, 'admit'>, shadow: string, log: Log): PeerRoute {
  let inFlight = 0;
  return {
    method: 'POST',
    prefix: 'join',
    open: true,
    async handle({ body }) {
      if (inFlight >= CONCURRENT_JOINS_MAX) return { status: 503 };
      inFlight += 1;
      try {
        const request = joinRequestSchema.safeParse(await readJsonRequestBody(body, JOIN_BODY_BYTES_MAX));
        if (!request.success) return refusalReply('malformed');
        const admission = await cluster.admit(request.data);
        if (admission.kind === 'admitted') {
          log.info({ member: request.data.node, role: admission.response.role }, 'a member was admitted');
          const reply = jsonReply(admission.response);
          return { ...reply, headers: { ...reply.headers, [SHADOW_HEADER]: shadow } };
        }
        log.warn({ member: request.data.node, refusal: admission.refusal }, 'a member was not admitted');
        if (admission.refusal === 'wrong-token') await sleep(WRONG_TOKEN_DELAY_MS);
        return refusalReply(admission.refusal, admission.detail);
      } finally {
        inFlight -= 1;
      }
    },
  };
}

function refusalReply(code: JoinRefusal, detail = ''): PeerReply {
  return jsonReply({ refusal: code, detail }, 403);
}
