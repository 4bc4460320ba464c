/** The `fetch` process, the only one that connects to untrusted addresses. It holds no keys. */

import { z } from 'zod';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { positive } from '#node/platform/config/setting-schemas.ts';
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
import { type DnsResult, type ExchangeResult, type FetchPort, REDIRECTS, type SecureResult } from './port.ts';
import { createRetryAfterGate } from './retry-after.ts';
import type { ScanCalls } from './scanners/port.ts';
import { insecureDns, parseResolver, secureDnsFromSettings } from './secure-dns.ts';
import { buildTlsOptions } from './trust-options.ts';

const TRANSFER_MS_MAX = HOUR_MS; // A 50 MB CRL at 14 kB/s.
const BODY_BYTES_MAX = 65_536; // Enough for ACME orders and certificate requests.
const ENTRIES_MAX = 200_000; // All users of a large company.

const CHANGES_MAX = 1000; // Entries changed per request.
const SCANNER_CHECK_MS = 3000;

const loadLdap = () => import('./directory.ts');
const getFromDirectory = lazy(async () => (await loadLdap()).getFromDirectory);
const searchDirectory = lazy(async () => (await loadLdap()).searchDirectory);
const modifyDirectory = lazy(async () => (await loadLdap()).modifyDirectory);

const limits = z.strictObject({
  timeoutMs: positive.max(TRANSFER_MS_MAX),
  idleTimeoutMs: positive.max(TRANSFER_MS_MAX).optional(),
  bytesMax: positive.max(64 * 1024 * 1024), // The largest public CRLs are below 50 MB.
});
const url = z.string().max(2048); // URLs in real certificates are shorter than this.
const pem = z
  .string()
  .max(1024 * 1024)
  .optional();

const urlRequest = limits.extend({
  url,
  redirects: z.enum(REDIRECTS).optional(),
  trust: pem,
  extraTrust: pem,
});

const validator = z.string().max(1000).optional();
const getRequest = urlRequest.extend({
  validators: z.strictObject({ etag: validator, lastModified: validator }).optional(),
});

const body = z.instanceof(Uint8Array).refine((bytes) => bytes.length <= BODY_BYTES_MAX);
const headers = z.record(
  z.string().regex(/^[a-z][a-z0-9-]{0,60}$/),
  z
    .string()
    .max(64 * 1024) // Access tokens have no size limit, and grow with the user's groups.
    .regex(/^[\x20-\x7e]*$/),
);

const postRequest = urlRequest.extend({ body, headers });

const exchangeRequest = urlRequest.extend({
  url: z.string().max(16_384), // A link to the next page can contain a long token.
  method: z.enum(['GET', 'HEAD', 'POST', 'PUT']),
  headers,
  body: body.optional(),
  honoursRetryAfter: z.boolean().optional(),
  identity: z.strictObject({ certificate: pem.unwrap(), key: pem.unwrap() }).optional(),
});

const directoryServer = limits.extend({
  server: url.regex(/^ldaps?:\/\/[^/?#]+$/),
  startTls: z.boolean().optional(),
  trust: pem,
  user: z.strictObject({ dn: z.string().max(1000), password: z.string().max(1000) }).optional(),
});

const directoryRequest = directoryServer.extend({
  base: z.string().max(1000),
  scope: z.enum(['base', 'one', 'sub']),
  filter: z.string().max(4000),
  attributes: z.array(z.string().max(100)).max(200),
  entriesMax: positive.max(ENTRIES_MAX),
  usePaging: z.boolean().optional(),
  follow: z.array(z.string().max(300)).max(100).optional(),
});

const attributeValues = z.array(z.instanceof(Uint8Array)).max(100);
const changesRequest = directoryServer.extend({
  changes: z
    .array(
      z.strictObject({
        dn: z.string().max(2000),
        values: z
          .array(
            z.strictObject({ attribute: z.string().max(100), add: attributeValues, remove: attributeValues }),
          )
          .max(10),
      }),
    )
    .max(CHANGES_MAX),
});

const dnsRequest = z.strictObject({
  name: z.string().max(253),
  type: z.number().int().min(1).max(65_535),
  timeoutMs: positive.max(60_000),
});

const recordsRequest = dnsRequest.extend({
  type: z.enum(['A', 'AAAA', 'MX', 'TXT', 'PTR', 'CNAME']),
  fresh: z.boolean().optional(),
});

const secureRequest = z.strictObject({
  name: z.string().max(253),
  type: z.enum(['MX', 'A', 'AAAA', 'TLSA', 'CNAME', 'TXT']),
});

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
