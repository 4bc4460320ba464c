/**
 * `GET generation` returns this gateway's generation and whether the gateway in `?about=` was removed. It needs no
 * authentication, so that a removed gateway can learn that it must stop. `POST generation` readmits a member from an
 * older generation. A generation is the life of one etcd cluster; recovering from a lost majority starts the next.
 */

import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { readmitRequestSchema } from '#node/cluster/membership/readmit-protocol.ts';
import { jsonBody, jsonReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const BODY_BYTES_MAX = 64 * 1024; // Four public keys.

export function generationRoutes(cluster: Pick<ClusterClient, 'view' | 'readmit'>, log: Log): PeerRoute[] {
  return [
    {
      method: 'GET',
      prefix: 'generation',
      open: true,
      async handle({ query }) {
        const { generation, self, former } = await cluster.view();
        const removed = former.some(({ node }) => node === query.get('about'));
        return jsonReply({ generation, node: self, removed });
      },
    },
    {
      method: 'POST',
      prefix: 'generation',
      async handle({ from, body }) {
        const request = readmitRequestSchema.safeParse(await jsonBody(body, BODY_BYTES_MAX));
        if (!request.success) return { status: 400 };
        const readmission = await cluster.readmit(from, request.data);
        if (readmission.kind === 'refused') return jsonReply(readmission, 503);
        log.info(
          { member: from, onChain: readmission.onChain },
          'a member was readmitted to this generation',
        );
        return jsonReply({ answer: readmission.answer, onChain: readmission.onChain });
      },
    },
  ];
}
