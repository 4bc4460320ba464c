/** The `fetch` process, the only one that connects to untrusted addresses. It holds no keys. */

import type { Settings } from '#node/platform/config/settings.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import { lazy } from '#node/platform/runtime/lazy.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { parseAllowedRanges } from './address-guard.ts';
import { connectTls } from './connect-tls.ts';
import { queryDns, querySystemTxt, TXT_RECORD_TYPE } from './dns-query.ts';
import { createDnsRecordLookup } from './dns-records.ts';
import { guardedExchange, guardedGet, guardedPost } from './guarded-request.ts';
import { readExtraCas } from './http-client.ts';
import type { DnsResult, ExchangeResult, FetchPort, SecureResult } from './port.ts';
import {
  changesRequest,
  directoryRequest,
  dnsRequest,
  exchangeRequest,
  getRequest,
  postRequest,
  recordsRequest,
  secureRequest,
} from './request-schemas.ts';
import { createRetryAfterGate } from './retry-after.ts';
import type { ScanCalls } from './scanners/port.ts';
import { insecureDns, parseResolver, secureDnsFromSettings } from './secure-dns.ts';
import { buildTlsOptions } from './trust-options.ts';

const SCANNER_CHECK_MS = 3000;

const loadLdap = () => import('./directory.ts');
const getFromDirectory = lazy(async () => (await loadLdap()).getFromDirectory);
const searchDirectory = lazy(async () => (await loadLdap()).searchDirectory);
const modifyDirectory = lazy(async () => (await loadLdap()).modifyDirectory);

export const start: StartProcess = async ({ settings, layout, log }) => {
  const calls = createFetchCalls(settings);
  const variable = Object.keys(process.env).find((name) => /^https?_proxy$/i.test(name));
  if (variable && !settings.fetch.proxy)
    log.info({ variable }, 'proxy variable ignored: set fetch.proxy in sealgate.yaml to use a proxy');
  const scanning = await startScanners(settings, log);
  const server = await startIpcServer<FetchPort & Partial<ScanCalls>>(layout.fetchSocket, {
    calls: { ...scanning?.calls, ...calls },
    onError: (error, method) => log.error({ method, error: (error as Error).message }, 'fetch fault'),
  });
  return {
    stop() {
      void scanning?.jobs.stop();
      return server.close();
    },
  };
};

/** Each call validates its request first. */
function createFetchCalls(settings: Settings): FetchPort {
  const allowed = parseAllowedRanges(settings.fetch.allowPrivate);
  const resolver = parseResolver(settings.fetch.resolver ?? '');
  const lookUpRecords = createDnsRecordLookup(resolver);
  const dns = secureDnsFromSettings(settings) ?? insecureDns;
  const withRetryAfter = createRetryAfterGate(Date.now);
  return {
    get: (params: unknown) => {
      const request = getRequest.parse(params);
      return /^ldaps?:/i.test(request.url)
        ? getFromDirectory(request, allowed)
        : guardedGet(request, allowed, settings.fetch);
    },
    post: (params: unknown) => {
      const request = postRequest.parse(params);
      return withRetryAfter(request.url, () => guardedPost(request, allowed, settings.fetch));
    },
    exchange: (params: unknown) => {
      const request = exchangeRequest.parse(params);
      const send = (): Promise<ExchangeResult> => guardedExchange(request, allowed, settings.fetch);
      return request.honoursRetryAfter ? withRetryAfter(request.url, send) : send();
    },
    searchDirectory: (params: unknown) => searchDirectory(directoryRequest.parse(params), allowed),
    modifyDirectory: (params: unknown) => modifyDirectory(changesRequest.parse(params), allowed),
    resolveRecords: (params: unknown) => lookUpRecords(recordsRequest.parse(params)),
    resolveSecureRecords: async (params: unknown): Promise<SecureResult> => {
      const { name, type } = secureRequest.parse(params);
      return dns(name, type).then(
        (response) => ({ kind: 'ok', ...response }),
        (error: Error) => ({ kind: 'failed', detail: error.message }),
      );
    },
    lookUpDns: async (params: unknown): Promise<DnsResult> => {
      const request = dnsRequest.parse(params);
      if (resolver) return queryDns(request, resolver);
      if (request.type === TXT_RECORD_TYPE) return querySystemTxt(request);
      return { kind: 'refused', detail: 'no validating resolver is configured (fetch.resolver)' };
    },
  };
}

async function startScanners({ scan, fetch }: Settings, log: Log) {
  if (scan.scanners.length === 0) return null;
  const { serveScanners } = await import('./scanners/scanners.ts');
  const { calls, check } = serveScanners(scan.scanners, (host, port) =>
    connectTls({ port, ...buildTlsOptions(host, { extraCas: readExtraCas(fetch.tlsCaFile) }) }),
  );
  const jobs = startJobs(log, [
    { name: 'check scanners', intervalMs: SCANNER_CHECK_MS, run: check, runAtStart: true },
  ]);
  return { calls, jobs };
}
