/** Starts the back ends of PDF mail, the portal, webmail, the contact page and the mail add-in. */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { claimFirstNotice } from '#node/mail/notices/first-notice.ts';
import type { SystemMailSigner, WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import type { GatewayWatch } from '#node/mail/offline/watch-gateways.ts';
import type { PartnerRequests } from '#node/mail/pipeline/contracts/requests.ts';
import type { AddInCalls } from '#node/mail/protect/port/add-in-calls.ts';
import type { NotificationCalls } from '#node/mail/protect/port/notification-calls.ts';
import type { PipelineStateWriter } from '#node/mail/protect/port/pipeline-state.ts';
import { readAnswers } from '#node/mail/questions/answers.ts';
import { createSmsSender } from '#node/mail/sms/sms.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { Handlers } from '#node/platform/ipc/port.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import { createSentMessagesClient } from '#node/storage/trace/sent-messages.ts';
import { createAddInBackend } from './add-in/add-in-backend.ts';
import { getAddInId } from './add-in/add-in-site.ts';
import type { PreviewerPorts } from './add-in/preview-lookups.ts';
import { retryUntilOffline } from './await-offline.ts';
import { issueUploadLinks } from './contact/upload-links.ts';
import { createPdfPasswordHandler } from './pdf/pdf-passwords.ts';
import { pendingPasswordsJob } from './pdf/pending-passwords.ts';
import { voidUndisclosedPasswords } from './pdf/undisclosed-passwords.ts';
import { startPortalBackend } from './portal/start-backend.ts';
import { reportFailuresJob } from './report-failures.ts';
import { storeNumber } from './sms/store-number.ts';
import { accountChangesJob } from './webmail/account-changes.ts';
import { deliverMailboxPassword } from './webmail/deliver-password.ts';
import { createMailboxHandler } from './webmail/mailbox-requests.ts';
import { resendNotification } from './webmail/resend-notification.ts';
import { createRecallHandler, findRecalledRecipients } from './webmail/sender-requests.ts';
import { startWebmail } from './webmail/start-webmail.ts';

interface Ports extends MailContext, PreviewerPorts {
  readonly ledger: LedgerPort;
  readonly cluster: Pick<ClusterClient, 'isLeader'>;
  readonly gateways: Pick<GatewayWatch, 'mayHaveUnmergedChanges'>;
  readonly keys: KeysPort;
  readonly pdfKeys: PdfKeysPort;
  readonly fetch: FetchPort;
  readonly state: Pick<PipelineStateWriter, 'reasons' | 'setUndeliveredCount'>;
  readonly outbox: Pick<Outbox, 'record' | 'has'>;
  readonly journal: Journal;
  readonly signSystemMail: SystemMailSigner;
  readonly write: WriteSystemMail;
}

export interface Partners {
  readonly handlers: Handlers<PartnerRequests>;
  readonly notifications: NotificationCalls;
  /** Voids the passwords that were generated for a message that will not be sent. */
  readonly onAbandon: (header: SpoolHeader) => Promise<void>;
  readonly addInCalls: AddInCalls;
  /** Stops the servers and jobs. The handlers keep working for the messages that are still in the pipeline. */
  readonly stopServing: () => Promise<unknown>;
  close(): void;
}

export async function startPartners(given: Ports): Promise<Partners> {
  const { settings, layout, cluster, log } = given;
  const sentMessages = createSentMessagesClient(layout);
  const ports = { ...given, sms: createSmsSender(given), sentMessages };
  const addIn = createAddInBackend(ports);
  const portal = settings.portal ? await startPortalBackend(ports, addIn) : null;
  const webmail = await startWebmail(ports, addIn);
  const jobs = startJobs(log, [
    pendingPasswordsJob({
      ...ports,
      sendMailboxPassword: (account, sender) => deliverMailboxPassword(ports, account, sender),
    }),
    accountChangesJob({ ...ports, isLeader: () => cluster.isLeader('webmail-accounts') }),
    reportFailuresJob({ ...ports, isLeader: () => cluster.isLeader('undelivered-messages') }),
  ]);
  return {
    handlers: {
      pdfPassword: retryUntilOffline(ports, createPdfPasswordHandler(ports)),
      mailbox: retryUntilOffline(ports, createMailboxHandler(ports)),
      recall: createRecallHandler(ports),
      findRecalledRecipients: (message) => findRecalledRecipients(ports, message),
      answers: ({ spoolId }) => readAnswers(ports.ledger, spoolId),
      claimFirstNotice: (request) => claimFirstNotice(ports, request),
      recordPhoneNumber: (request) => storeNumber(ports, request),
      uploadLinks: (request) => issueUploadLinks(ports, request),
    },
    notifications: { resendNotification: (request) => resendNotification(ports, request) },
    onAbandon: (header) => voidUndisclosedPasswords(ports, header),
    addInCalls: { getAddInId: () => getAddInId(ports) },
    stopServing: () => Promise.all([jobs.stop(), portal?.stop(), webmail.stop()]),
    close: () => sentMessages.close(),
  };
}
