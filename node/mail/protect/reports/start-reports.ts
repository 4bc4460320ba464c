/** Starts the jobs that report on deliveries: signed delivery reports, proofs of delivery and TLS reports. */

import type { MailContext } from '#node/mail/context/context.ts';
import type { SystemMailSigner, WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import { tlsReportsJob } from '#node/mail/tls-reports/send-reports.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { TimeStampProvider } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import { issueProofsJob } from './proofs/issue-proofs.ts';
import { signReportsJob } from './sign-reports.ts';

interface Ports extends Pick<MailContext, 'settings' | 'layout' | 'hostname' | 'models' | 'nowMs' | 'log'> {
  readonly keys: Pick<KeysPort, 'sign' | 'openSealedKey'>;
  readonly pdfKeys: PdfKeysPort;
  readonly fetch: Pick<FetchPort, 'lookUpDns' | 'post'>;
  readonly journal: Pick<Journal, 'write'>;
  readonly timeStamp: TimeStampProvider;
  readonly signSystemMail: SystemMailSigner;
  readonly write: WriteSystemMail;
  readonly onProofsIssued: (requestId: string) => void;
}

export function startReports(ports: Ports): RunningProcess {
  const shutdown = new ShutdownStack();
  const jobs = [
    shutdown.add(signReportsJob(ports)),
    issueProofsJob({ ...ports, onIssued: ports.onProofsIssued }),
    ...(ports.settings.send.tlsReports ? [tlsReportsJob(ports)] : []),
  ];
  shutdown.add(startJobs(ports.log, jobs));
  return shutdown;
}
