/** The routes through which gateways join the cluster, or return to it from an older generation. */

import { setTimeout as sleep } from 'node:timers/promises';
import { KEY_STORE_STREAM, keyStoreDecider } from '#domain/cluster/master-key-store.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { listGatewayPorts, tryToConnect } from '#node/cluster/membership/gateway-ports.ts';
import type { ReadmitResponse } from '#node/cluster/membership/generation/adopt-generation.ts';
import type { GenerationResponse } from '#node/cluster/membership/generation/newer-generation.ts';
import {
  type CheckResponse,
  checkRequestSchema,
  JOIN_BODY_BYTES_MAX,
  type JoinRefusal,
  joinRequestSchema,
  type Refusal,
  readmitRequestSchema,
  SHADOW_HEADER,
} from '#node/cluster/membership/join-protocol.ts';
import {
  jsonReply,
  type PeerReply,
  type PeerRoute,
  readJsonRequestBody,
} from '#node/cluster/peer/link/peer-route.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { readSharedFile } from '#node/platform/config/shared-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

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

type JoinCluster = Pick<ClusterClient, 'admit' | 'checkAdmission' | 'view'>;

/**
 * `POST join`: a gateway presents a token and requests admission. `POST join/check` only tests that. Neither needs a client
 * certificate.
 *
 * At most CONCURRENT_JOINS_MAX requests are handled concurrently, each costing one ledger lookup. The response to a wrong secret
 * is delayed by WRONG_TOKEN_DELAY_MS to slow down guessing.
 */
export function joinRoute(
  cluster: JoinCluster,
  ledger: Pick<LedgerPort, 'readStream'>,
  settings: Settings,
  log: Log,
): PeerRoute {
  let inFlight = 0;

  async function refuse(member: string | null, { refusal, detail }: Refusal): Promise<PeerReply> {
    log.warn({ member, refusal }, 'a member was not admitted');
    if (refusal === 'wrong-token') await sleep(WRONG_TOKEN_DELAY_MS);
    return refusalReply(refusal, detail);
  }

  async function admit(body: unknown): Promise<PeerReply> {
    const request = joinRequestSchema.safeParse(body).data;
    if (!request) return refusalReply('malformed');
    const admission = await cluster.admit(request);
    if (admission.kind === 'refused') return refuse(request.node, admission);
    log.info({ member: request.node, role: admission.response.role }, 'a member was admitted');
    const reply = jsonReply(admission.response);
    return { ...reply, headers: { ...reply.headers, [SHADOW_HEADER]: settings.spool.shadow } };
  }

  /** Connects to the requested endpoints only for the holder of a valid token, who could cause the same connections by joining. */
  async function check(body: unknown): Promise<PeerReply> {
    const request = checkRequestSchema.safeParse(body).data;
    if (!request) return refusalReply('malformed');
    const refusal = await cluster.checkAdmission(request);
    if (refusal) return refuse(request.node, refusal);
    log.info(
      { member: request.node, endpoints: request.endpoints },
      'checking the path to a joining gateway',
    );
    const { members } = await cluster.view();
    return jsonReply({
      name: settings.node,
      hostname: settings.hostname,
      isDemo: settings.tryOut,
      needsTrust: (await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM)).home === 'token',
      ports: listGatewayPorts(settings),
      takenNames: members.filter(({ node }) => node !== request.node).map(({ name }) => name),
      settings: [...readSharedFile(settings.data).values],
      errors: await Promise.all(request.endpoints.map(tryToConnect)),
    } satisfies CheckResponse);
  }

  return {
    method: 'POST',
    prefix: 'join',
    open: true,
    async handle({ path, body }) {
      if (inFlight >= CONCURRENT_JOINS_MAX) return { status: 503 };
      inFlight += 1;
      try {
        const request = await readJsonRequestBody(body, JOIN_BODY_BYTES_MAX);
        return await (path[0] === 'check' ? check(request) : admit(request));
      } finally {
        inFlight -= 1;
      }
    },
  };
}

function refusalReply(code: JoinRefusal, detail = ''): PeerReply {
  return jsonReply({ refusal: code, detail }, 403);
}
