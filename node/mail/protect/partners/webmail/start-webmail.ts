/** Starts the webmail tasks of `protect`: publishing the servers to `send`, and importing what they return. */

import { createSpoolReplicator } from '#node/cluster/shadow/clients/spool-replicator.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import { createContactCodes } from '#node/mail/protect/partners/contact/contact-codes.ts';
import { manageUploadLink, type UploadLinkPorts } from '#node/mail/protect/partners/contact/upload-links.ts';
import {
  createMessageAdmission,
  verifyVisitorPass,
} from '#node/mail/protect/partners/contact/visitor-passes.ts';
import { openPartnerSpool } from '#node/mail/protect/partners/portal/spool-partner-mail.ts';
import type { Sms } from '#node/mail/sms/sms.ts';
import type { AddInBackend } from '#node/partners/add-in/port.ts';
import {
  ADMIT_MESSAGE,
  CHECK_CONTACT_CODE,
  MANAGE_UPLOAD_LINK,
  SEND_CONTACT_CODE,
  VERIFY_VISITOR_PASS,
} from '#node/partners/webmail/protocol/visitor-requests.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { BrowserMessages } from '#node/storage/trace/browser-messages.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { SentMessages } from '#node/storage/trace/sent-messages.ts';
import { createNotificationHandler } from './apply-notification.ts';
import type { PasswordDeliveryPorts } from './deliver-password.ts';
import { forgottenPasswordHandlers } from './forgotten-password.ts';
import { startSubmissionImport } from './import-submissions.ts';
import { pdfMailboxHandlers } from './pdf-mailboxes.ts';
import { webmailServersJob } from './publish-webmail.ts';
import { addInHandlers, buildAddInSettings } from './serve-add-in.ts';
import { addressCodeHandlers } from './serve-address-codes.ts';
import { answerPageHandler } from './serve-answer-page.ts';
import { codeHandlers } from './serve-codes.ts';
import { recallPageHandler } from './serve-recall-page.ts';
import { defineHandler, type RequestHandler, serveRequests } from './serve-requests.ts';
import { sentStatusHandlers } from './serve-sent-status.ts';

interface Ports extends MailContext, Pick<PasswordDeliveryPorts, 'fetch' | 'outbox'> {
  readonly ledger: LedgerPort;
  readonly keys: KeysPort;
  readonly pdfKeys: PdfKeysPort;
  readonly journal: Journal;
  readonly sentMessages: SentMessages & BrowserMessages;
  readonly sms: Sms;
  readonly write: WriteSystemMail;
}

export async function startWebmail(ports: Ports, addIn: AddInBackend): Promise<RunningProcess> {
  const { layout, node, log } = ports;
  const publishing = startJobs(log, [
    webmailServersJob({ ...ports, getAddInSettings: () => buildAddInSettings(ports) }),
  ]);
  const spool = await openPartnerSpool(ports, {
    incoming: layout.webmailIncoming,
    spare: layout.webmailSpare,
    contentLabel: 'webmail messages',
  });
  const replicator = createSpoolReplicator(layout, node, log);
  const handleNotification = createNotificationHandler(ports);
  const stopImport = startSubmissionImport({ ...ports, spool, replicator, handleNotification });
  const stopServing = serveRequests(ports, [
    recallPageHandler(ports),
    answerPageHandler(ports),
    ...sentStatusHandlers(ports),
    ...codeHandlers(ports).map((handler) => afterCatchingUp(ports, handler)),
    ...addressCodeHandlers(ports),
    ...forgottenPasswordHandlers(ports),
    ...pdfMailboxHandlers(ports),
    ...visitorHandlers(ports),
    ...addInHandlers(ports, addIn),
  ]);
  const shutdown = new ShutdownStack();
  for (const resource of [replicator, spool, stopImport, stopServing, publishing]) shutdown.add(resource);
  return shutdown;
}

/** A password may have been issued a moment ago, on another gateway. */
const afterCatchingUp = (ports: Ports, { name, run }: RequestHandler): RequestHandler => ({
  name,
  run: (params) => catchUp(ports).then(() => run(params)),
});

/** The gateway's handlers for the requests of the contact page and of upload links. */
function visitorHandlers(ports: UploadLinkPorts): RequestHandler[] {
  const codes = createContactCodes(ports);
  return [
    defineHandler(SEND_CONTACT_CODE, codes.send),
    defineHandler(CHECK_CONTACT_CODE, codes.check),
    defineHandler(VERIFY_VISITOR_PASS, ({ pass }) => verifyVisitorPass(ports, pass)),
    defineHandler(ADMIT_MESSAGE, createMessageAdmission(ports)),
    defineHandler(MANAGE_UPLOAD_LINK, (params) => manageUploadLink(ports, params)),
  ];
}
