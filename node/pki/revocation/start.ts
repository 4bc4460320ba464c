/**
 * The `validate` process, which reports revocation status to the gateway's other processes and, by OCSP, to the
 * internal network. It holds no mail and no key except the OCSP signing key, and reaches the network only through
 * `fetch`.
 */

import { EventEmitter, once } from 'node:events';
import { CLOCK_TOLERANCE_MS } from '#domain/cluster/clock-drift.ts';
import { watchClock } from '#node/platform/clock/clock-watch.ts';
import { fetchClient } from '#node/platform/fetch/client.ts';
import { type FaultListener, ipcServer } from '#node/platform/ipc/server.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { ledgerClient } from '#node/storage/ledger/client.ts';
import { validation } from './certificate-status.ts';
import { crlCache } from './crl-cache.ts';
import { crlStore } from './crl-store.ts';
import { issuerCache } from './issuer-cache.ts';
import { localCrls } from './local-crls.ts';
import { followLog } from './log-index.ts';
import { ocspClient } from './ocsp-client.ts';
import { answerOcsp, type OcspPort } from './ocsp-responder.ts';
import type { ValidatePort, ValidateStreams } from './port.ts';
import { responderIdentity } from './responder-identity.ts';

export const start: StartProcess = async ({ settings, layout, log }) => {
  const shutdown = new ShutdownStack();
  const folder = crlStore(layout.fetchedCrls, (error) =>
    log.warn({ error: error.message }, 'could not store CRL on disk'),
  );
  shutdown.add(() => folder.written());
  const fetch = shutdown.add(fetchClient(layout));
  const ledger = shutdown.add(ledgerClient(layout.ledgerSocket));
  const nowMs = (): number => Date.now();
  const changes = new EventEmitter();
  const followed = shutdown.add(await followLog(ledger, () => changes.emit('change')));
  followed.done.catch((error: Error) => {
    log.fatal({ error: error.message }, 'cannot follow the event log');
    process.exit(1); // The supervisor restarts it.
  });
  const { index } = followed;
  const { authorities } = index;
  const clock = watchClock(layout, log);
  // While the clock is in doubt, a CRL or OCSP response must be current at the latest time that the present can be.
  const latestMs = (): number => nowMs() + (clock.doubt()?.laterMs ?? 0);
  const current = renewedWhenSet(latestMs, () => {
    const sources = {
      lists: crlCache(fetch, folder, latestMs),
      responders: ocspClient(fetch, latestMs, folder),
    };
    const local = localCrls(settings.validate.listsFolder ?? null, log, latestMs);
    const status = { authorities, local, ...sources, nowMs: latestMs };
    return { status, port: validation(status, issuerCache(fetch, latestMs)) };
  });
  const port: ValidatePort = {
    statusOf: (request) => current().port.statusOf(request),
    issuersOf: (request) => current().port.issuersOf(request),
  };
  const identity = shutdown.add(responderIdentity(layout.responder, authorities, log));
  const responder = () => ({ ledger, index, identity, status: { ...current().status, nowMs } });

  const onFault: FaultListener = (error, method) =>
    log.error({ method, error: (error as Error).message }, 'validate fault');
  const server = await ipcServer<ValidatePort, ValidateStreams>(layout.validateSocket, {
    calls: port,
    streams: {
      changes: async (_, push, signal) => {
        for (;;) {
          const next = once(changes, 'change', { signal });
          next.catch(() => {}); // The subscriber has disconnected.
          await push(null);
          await next;
        }
      },
    },
    onFault,
  });
  const publicServer = await ipcServer<OcspPort>(layout.ocspSocket, {
    calls: { answer: ({ request }) => answerOcsp(responder(), request, 'stranger') },
    onFault,
  });
  shutdown.add(() => Promise.all([server.close(), publicServer.close()]));
  const { ocsp } = settings.validate;
  if (ocsp) {
    const { ocspListener } = await import('./ocsp-listener.ts'); // Loaded on demand: HTTP alone takes 5 MB.
    shutdown.add(await ocspListener(ocsp, (request) => answerOcsp(responder(), request, 'inside'), log));
  }
  return shutdown;
};

/** Builds the caches again whenever the time jumps, because their expiry and retry times are then wrong. */
function renewedWhenSet<T>(nowMs: () => number, build: () => T): () => T {
  let built: { readonly value: T; readonly originMs: number } | null = null;
  return () => {
    const originMs = nowMs() - performance.now();
    if (built === null || Math.abs(originMs - built.originMs) > CLOCK_TOLERANCE_MS)
      built = { value: build(), originMs };
    return built.value;
  };
}
