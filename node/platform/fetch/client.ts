/** The client of the `fetch` process. If that is down, calls return `failed` instead of throwing. */
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import type { FetchFailure, FetchPort } from './port.ts';

export function fetchClient(layout: Layout): FetchPort & { close(): void } {
  const ipc = ipcClient(layout.fetchSocket, tokenFileOf(layout.fetchSocket));
  const call = <Result>(method: keyof FetchPort, request: unknown): Promise<Result | FetchFailure> =>
    ipc
      .call<Result>(method, request)
      .catch((error: Error) => ({ kind: 'failed', detail: error.message }) as const);
  return {
    get: (request) => call('get', request),
    post: (request) => call('post', request),
    exchange: (request) => call('exchange', request),
    searchDirectory: (request) => call('searchDirectory', request),
    changeDirectory: (request) => call('changeDirectory', request),
    askDns: (request) => call('askDns', request),
    dnsRecords: (request) => call('dnsRecords', request),
    secureRecords: (request) => call('secureRecords', request),
    close: () => ipc.close(),
  };
}
