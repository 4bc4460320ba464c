/** The client of the `fetch` process. If that is down, calls return `failed` instead of throwing. */

import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { portClient } from '#node/platform/ipc/port.ts';
import { FETCH_METHODS, type FetchFailure, type FetchPort } from './port.ts';

const toFailure = (error: Error): FetchFailure => ({ kind: 'failed', detail: error.message });

export function createFetchClient(layout: Layout): FetchPort & { close(): void } {
  const { call, close } = createIpcClient<FetchPort>(layout.fetchSocket);
  const port = portClient<FetchPort>(FETCH_METHODS, (method, request) =>
    call(method, request).catch(toFailure),
  );
  return { ...port, close };
}
