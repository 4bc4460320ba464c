/** Answers what other gateways ask about the mails here: traces, and what waits; their questions come through `peer`. */
import type { Layout } from '#node/platform/config/layout.ts';
import { type IpcServer, ipcServer } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { HeldTraces } from './local-traces.ts';
import { traceQuestionSchema } from './trace-query.ts';

export function serveTraces(
  layout: Layout,
  held: HeldTraces,
  waiting: (question: unknown) => Promise<unknown>,
  log: Log,
): Promise<IpcServer> {
  return ipcServer(layout.traceSocket, {
    calls: {
      async answer({ question }: { question: string }): Promise<string> {
        const asked = traceQuestionSchema.safeParse(parsed(question));
        if (!asked.success) throw Object.assign(new Error('not understood'), { code: 'malformed' });
        return JSON.stringify(await held.answer(asked.data));
      },
      waiting: ({ question }: { question: unknown }) => waiting(question),
    },
    onFault: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
