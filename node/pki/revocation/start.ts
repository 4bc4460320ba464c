/**
 * The `validate` process, which reports revocation status to the gateway's other processes and, by OCSP, to the
 * internal network. It holds no mail and no key except the OCSP signing key, and reaches the network only through
 * `fetch`.
 */

import { EventEmitter, once } from 'node:events';
import { CLOCK_TOLERANCE_MS } from '#domain/cluster/clock-drift.ts';
import { watchClock } from '#node/platform/clock/clock-watch.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import { type ErrorListener, startIpcServer } from '#node/platform/ipc/server.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { createValidateService } from './certificate-status.ts';
import { createCrlCache } from './crl-cache.ts';
import { createCrlStore } from './crl-store.ts';
import { followLog } from './follow-log.ts';
import { createIssuerCache } from './issuer-cache.ts';
import { createLocalCrls } from './local-crls.ts';
import { createOcspClient } from './ocsp-client.ts';
import { handleOcspRequest, type OcspPort } from './ocsp-responder.ts';
import type { ValidatePort, ValidateStreams } from './port.ts';
import { createResponderIdentity } from './responder-identity.ts';

export const start: StartProcess = async ({ settings, layout, log }) => {
  const shutdown = new ShutdownStack();
  const store = createCrlStore(layout.fetchedCrls, (error) =>
    log.warn({ error: error.message }, 'could not store CRL on disk'),
  );
  shutdown.add(() => store.flush());
  const fetch = shutdown.add(createFetchClient(layout));
  const ledger = shutdown.add(createLedgerClient(layout.ledgerSocket));
  const nowMs = (): number => Date.now();
  const changes = new EventEmitter();
  const followed = shutdown.add(await followLog(ledger, () => changes.emit('change')));
  followed.done.catch((error: Error) => {
    log.fatal({ error: error.message }, 'cannot follow the event log');
    process.exit(1); // The supervisor restarts it.
  });
  const { index } = followed;
  const { knownCas } = index;
  const clock = watchClock(layout, log);
  // While the clock is unreliable, a CRL or OCSP response must be valid at the latest plausible current time.
  const latestMs = (): number => nowMs() + (clock.uncertainty()?.laterMs ?? 0);
  const getServices = rebuildOnClockJump(latestMs, () => {
    const sources = {
      crls: createCrlCache(fetch, store, latestMs),
      responders: createOcspClient(fetch, latestMs, store),
    };
    const local = createLocalCrls(settings.validate.listsFolder ?? null, log, latestMs);
    const status = { knownCas, local, ...sources, nowMs: latestMs };
    return { status, port: createValidateService(status, createIssuerCache(fetch, latestMs)) };
  });
  const port: ValidatePort = {
    getPathStatuses: (request) => getServices().port.getPathStatuses(request),
    fetchIssuerCertificates: (request) => getServices().port.fetchIssuerCertificates(request),
  };
  const identity = shutdown.add(createResponderIdentity(layout.ocspResponder, knownCas, log));
  const getResponderPorts = () => ({ ledger, index, identity, status: { ...getServices().status, nowMs } });

  const onError: ErrorListener = (error, method) =>
    log.error({ method, error: (error as Error).message }, 'validate fault');
  const server = await startIpcServer<ValidatePort, ValidateStreams>(layout.validateSocket, {
    calls: port,
    streams: { changes: (_, push, signal) => streamChanges(changes, push, signal) },
    onError,
  });
  const publicServer = await startIpcServer<OcspPort>(layout.ocspSocket, {
    calls: { respond: ({ request }) => handleOcspRequest(getResponderPorts(), request, 'external') },
    onError,
  });
  shutdown.add(() => Promise.all([server.close(), publicServer.close()]));
  const { ocsp } = settings.validate;
  if (ocsp) {
    const { startOcspListener } = await import('./ocsp-listener.ts'); // Loaded on demand: HTTP alone takes 5 MB.
    const respond = (request: Uint8Array) => handleOcspRequest(getResponderPorts(), request, 'internal');
    shutdown.add(await startOcspListener(ocsp, respond, log));
  }
  return shutdown;
};

/** Notifies the subscriber at once, and then after each change. */
async function streamChanges(
  changes: EventEmitter,
  push: (notification: null) => unknown,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const next = once(changes, 'change', { signal });
    next.catch(() => {}); // The subscriber has disconnected.
    await push(null);
    await next;
  }
}

/** Builds the caches again whenever the time jumps, because their expiry and retry times are then wrong. */
function rebuildOnClockJump<T>(nowMs: () => number, build: () => T): () => T {
  let built: { readonly value: T; readonly originMs: number } | null = null;
  return () => {
    const originMs = nowMs() - performance.now();
    if (built === null || Math.abs(originMs - built.originMs) > CLOCK_TOLERANCE_MS)
      built = { value: build(), originMs };
    return built.value;
  };
}
