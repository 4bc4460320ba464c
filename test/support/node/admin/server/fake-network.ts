/** Stands in for the `fetch` process, so that nothing leaves this machine. A test replaces the calls that it needs answered. */
import type { Layout } from '#node/platform/config/layout.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { modifyDirectory, searchDirectory } from '#node/platform/fetch/directory.ts';
import { guardedExchange, guardedGet, guardedPost } from '#node/platform/fetch/guarded-request.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';

const HOST = '127.0.0.1';
const ALLOWED = parseAllowedRanges([HOST]);
const REFUSED = { kind: 'failed', code: 'ECONNREFUSED', detail: 'connect ECONNREFUSED' } as const;

const isLocal = (url: string): boolean => new URL(url).hostname === HOST;

/** Reaches the test's own servers on 127.0.0.1. Every other server refuses the connection, and DNS has no records. */
export const localNetwork = (): FetchPort => ({
  get: async (request) => (isLocal(request.url) ? guardedGet(request, ALLOWED) : REFUSED),
  post: async (request) => (isLocal(request.url) ? guardedPost(request, ALLOWED) : REFUSED),
  exchange: async (request) => (isLocal(request.url) ? guardedExchange(request, ALLOWED) : REFUSED),
  searchDirectory: async (request) => (isLocal(request.server) ? searchDirectory(request, ALLOWED) : REFUSED),
  modifyDirectory: async (request) => (isLocal(request.server) ? modifyDirectory(request, ALLOWED) : REFUSED),
  lookUpDns: async () => ({ kind: 'ok', validated: true, records: [] }),
  resolveRecords: async () => ({ kind: 'none', code: 'ENOTFOUND' }),
  resolveSecureRecords: async ({ name }) => ({ kind: 'ok', records: [], isSecure: false, owner: name }),
});

export const serveNetwork = (layout: Layout, network: FetchPort) =>
  startIpcServer<FetchPort>(layout.fetchSocket, {
    calls: network,
    onError(error) {
      throw error;
    },
  });
