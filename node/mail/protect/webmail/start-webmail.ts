/** Starts the webmail tasks of `protect`: publishing the servers to `send`, and importing what they return. */

import { secondCopy } from '#node/cluster/shadow/second-copy.ts';
import { type FinishSystemMail, systemMailWriter } from '#node/mail/protect/notices/system-mail.ts';
import { partnerSpool } from '#node/mail/protect/portal-backend/spool-partner-mail.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { ProcessContext, RunningProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { noteHandler } from './apply-notification.ts';
import { startPostImport } from './incoming-posts.ts';
import { webmailServersJob } from './publish-webmail.ts';

export interface WebmailDeps {
  readonly models: ReadModels;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: KeysPort;
  readonly pdfKeys: PdfKeysPort;
  readonly journal: Journal;
  /** Signs the messages that the gateway generates. */
  readonly finish: FinishSystemMail;
  readonly nowMs: () => number;
}

export async function startWebmail(
  context: ProcessContext,
  { models, ledger, keys, pdfKeys, journal, finish, nowMs }: WebmailDeps,
): Promise<RunningProcess> {
  const { settings, layout, log } = context;
  const publishing = startJobs(log, [webmailServersJob({ layout, models, keys, pdfKeys })]);
  const spool = await partnerSpool(context, {
    ...{ incoming: layout.webmailIncoming, spare: layout.webmailSpare },
    lost: 'webmail messages',
  });
  const { node, hostname } = settings;
  const copies = secondCopy(layout, node, log);
  const write = systemMailWriter({ layout, hostname, nowMs, finish });
  const handleNote = noteHandler({ ledger, journal, keys, models, write, hostname, node, nowMs });
  const stopImport = startPostImport({
    ...{ layout, models, keys, ledger, spool, handleNote, write, node, hostname, nowMs, log },
    secondCopy: copies,
  });
  const shutdown = new ShutdownStack();
  for (const resource of [copies, spool, stopImport, publishing]) shutdown.add(resource);
  return shutdown;
}
