/**
 * Waiting mails between gateways: `POST waiting` is answered by this gateway's `web`, which lists them and has operators'
 * wishes obeyed; `peer` only carries it. In the other direction `web` asks through `askWaiting`.
 */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { jsonAnswer, jsonBody, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import type { OthersCalls } from './others-wire.ts';

const QUESTION_BYTES_MAX = 16 * 1024;

export interface WaitingQuestions {
  readonly route: PeerRoute;
  close(): void;
}

export function waitingQuestions(layout: Layout): WaitingQuestions {
  const web = ipcClient(layout.traceSocket, tokenFileOf(layout.traceSocket));
  return {
    route: {
      method: 'POST',
      prefix: 'waiting',
      async handle({ body }) {
        const question = await jsonBody(body, QUESTION_BYTES_MAX);
        if (question === null) return { status: 400 };
        try {
          return jsonAnswer(await web.call('waiting', { question }));
        } catch {
          return { status: 503 }; // `web` is starting, or does not understand a later version's question.
        }
      },
    },
    close: () => web.close(),
  };
}

export async function askWaiting(
  client: Pick<PeerClient, 'request'>,
  { node, question, withinMs }: OthersCalls['waiting'],
): Promise<string | null> {
  try {
    const { status, body } = await client.request(node, {
      method: 'POST',
      path: '/waiting',
      body: Buffer.from(question),
      timeoutMs: withinMs,
    });
    return status === 200 ? body.toString('utf8') : null;
  } catch {
    return null;
  }
}
