/**
 * Offline operation begins a few seconds after the majority is lost. A request that needs a first password or account
 * in between is repeated, so that the sender gets no notice about a wait that is over before they can read it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { MailboxResponse, PdfPasswordResponse } from '#node/mail/pipeline/contracts/passwords.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const WAIT_MS_MAX = 5000;
const RETRY_MS = 250;

interface Ports {
  readonly ledger: Pick<LedgerPort, 'status' | 'offline'>;
  nowMs(): number;
}

export function retryUntilOffline<Request, Response extends PdfPasswordResponse | MailboxResponse>(
  { ledger, nowMs }: Ports,
  handle: (request: Request) => Promise<Response>,
): (request: Request) => Promise<Response> {
  return async (request) => {
    let response = await handle(request);
    const deadlineMs = performance.now() + WAIT_MS_MAX;
    while (response.kind === 'deferred' && response.reason === 'quorum' && performance.now() < deadlineMs) {
      const [{ writeBlocker }, { active, untilMs }] = await Promise.all([
        ledger.status(),
        ledger.offline.status(),
      ]);
      if (active) return handle(request);
      const mayGoOffline = (untilMs ?? 0) > nowMs();
      const hasOtherBlocker = writeBlocker !== null && writeBlocker !== 'no-quorum';
      if (!mayGoOffline || hasOtherBlocker) break;
      await sleep(RETRY_MS);
      response = await handle(request);
    }
    return response;
  };
}
