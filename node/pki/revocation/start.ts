/**
 * The `validate` process: says whether certificates are revoked, to the other processes of the gateway and, by OCSP, to the
 * own network. It holds no mail and no key but the one for those answers; what it fetches comes through `fetch`.
 */

import { EventEmitter, once } from 'node:events';
import { fetchClient } from '#node/platform/fetch/client.ts';
import { type IpcService, ipcServer } from '#node/platform/ipc/server.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { ledgerClient } from '#node/storage/ledger/client.ts';
import { validation } from './certificate-status.ts';
import { fetchedLists } from './crl-cache.ts';
import { listFolder } from './crl-store.ts';
import { fetchedIssuers } from './issuer-cache.ts';
import { localLists } from './local-crls.ts';
import { followLog } from './log-index.ts';
import { responders } from './ocsp-client.ts';
import { answeringPorts, answerOcsp, type OcspAnswer } from './ocsp-responder.ts';
import type { PathQuestion } from './port.ts';
import { responderIdentity } from './responder-identity.ts';

export const start: StartProcess = async ({ settings, layout, log }) => {
  const shutdown = new ShutdownStack();
  const folder = listFolder(layout.fetchedLists, (error) =>
    log.warn({ error: error.message }, 'could not store CRL on disk'),
  );
  shutdown.add(() => folder.written());
  const fetch = shutdown.add(fetchClient(layout));
  const ledger = shutdown.add(ledgerClient(layout.ledgerSocket));
  const nowMs = (): number => Date.now();
  const changes = new EventEmitter();
  const followed = shutdown.add(await followLog(ledger, () => changes.emit('change')));
  followed.done.catch((error: Error) => {
    log.fatal({ error: error.message }, 'the log cannot be followed');
    process.exit(1); // The supervisor starts it again.
  });
  const { knowledge } = followed;
  const { authorities } = knowledge;
  const sources = { lists: fetchedLists(fetch, folder, nowMs), responders: responders(fetch, nowMs, folder) };
  const local = localLists(settings.validate.listsFolder ?? null, log, nowMs);
  const statusPorts = { authorities, local, ...sources, nowMs };
  const port = validation(statusPorts, fetchedIssuers(fetch, nowMs));
  const identity = shutdown.add(responderIdentity(layout.responder, authorities, log));
  const answering = answeringPorts(ledger, knowledge, identity, statusPorts);
  const answer = (request: Uint8Array, asker: 'inside' | 'stranger'): Promise<OcspAnswer> =>
    answerOcsp(answering, request, asker);

  const onFault: IpcService['onFault'] = (error, method) =>
    log.error({ method, error: (error as Error).message }, 'validate fault');
  const server = await ipcServer(layout.validateSocket, {
    calls: {
      statusOf: (question: PathQuestion) => port.statusOf(question),
      issuersOf: (question: { certificate: Uint8Array }) => port.issuersOf(question),
    },
    streams: {
      /** An item at once, and whenever an earlier answer may not count any more. */
      changes: async (_: null, push, signal) => {
        for (;;) {
          const next = once(changes, 'change', { signal });
          next.catch(() => {}); // Who asked has gone.
          await push(null);
          await next;
        }
      },
    },
    onFault,
  });
  const forStrangers = await ipcServer(layout.ocspSocket, {
    calls: { answer: ({ request }: { request: Uint8Array }) => answer(request, 'stranger') },
    onFault,
  });
  shutdown.add(() => Promise.all([server.close(), forStrangers.close()]));
  const { ocsp } = settings.validate;
  if (ocsp) {
    const { ocspListener } = await import('./ocsp-listener.ts'); // Loaded on demand: HTTP alone takes 5 MB.
    shutdown.add(await ocspListener(ocsp, (request) => answer(request, 'inside'), log));
  }
  return shutdown;
};
