/** Brings the desk up in the `protect` process of a gateway that has a portal. */

import { secondCopy } from '#node/cluster/shadow/second-copy.ts';
import { type FinishOwnMail, ownMails } from '#node/mail/protect/notices/system-mail.ts';
import type { Outbox } from '#node/mail/protect/outbox/outbox.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { ProcessContext, RunningProcess } from '#node/platform/runtime/running-process.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { portalDesk } from './desk.ts';
import { serveDesk } from './serve-desk.ts';
import { partnerSpool } from './spool-partner-mail.ts';
import { submitAnswer } from './submit-answer.ts';

export interface DeskNeeds {
  readonly models: ReadModels;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: KeysPort;
  readonly outbox: Outbox;
  readonly nowMs: () => number;
  readonly finish: FinishOwnMail;
}

export async function startDesk(
  context: ProcessContext,
  { models, ledger, keys, outbox, nowMs, finish }: DeskNeeds,
): Promise<RunningProcess> {
  const { settings, layout, log } = context;
  const spool = await partnerSpool(context, {
    ...{ incoming: layout.portalBackendIncoming, spare: layout.portalSpare },
    lost: 'no answer',
  });
  const { node, hostname } = settings;
  const folder = layout.portalReady;
  const copies = secondCopy(layout, node, log);
  const submit = submitAnswer({
    ...{ ledger, keys, outbox, spool, folder, hostname, nowMs },
    secondCopy: copies,
  });
  const write = ownMails({ layout, hostname, nowMs, finish });
  const desk = portalDesk({ models, ledger, keys, outbox, submit, write, node, nowMs });
  const server = await serveDesk(layout.portalSocket, desk, log);
  return {
    async stop() {
      await server.close();
      await spool.close();
      copies.close();
    },
  };
}
