/** Wires offline operation into `protect`. */

import type { MailContext } from '#node/mail/context/context.ts';
import { closePdfMailbox } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { type ModelsFeed, subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { createForkingLedger } from './forking-ledger.ts';
import { actionMergeRule } from './merge-actions.ts';
import { answerMergeRule } from './merge-answers.ts';
import { codeMergeRule } from './merge-codes.ts';
import { domainKeyMergeRule } from './merge-domain-keys.ts';
import { keyMergeRule } from './merge-keys.ts';
import { partnerKeyMergeRule } from './merge-partner-keys.ts';
import { pdfMergeRule } from './merge-pdf.ts';
import { phoneNumberMergeRule } from './merge-phone-numbers.ts';
import { uploadLinkMergeRule } from './merge-upload-links.ts';
import { webmailMergeRule } from './merge-webmail.ts';

export interface OfflinePorts
  extends Pick<MailContext, 'layout' | 'systemQueue' | 'node' | 'hostname' | 'models' | 'nowMs' | 'log'> {
  readonly ledger: LedgerPort;
  readonly keys: KeysPort;
}

/** Loads the read models, including any changes that are still in the offline journal. */
export async function followLog(
  ports: OfflinePorts,
): Promise<{ ledger: LedgerPort; feed: ModelsFeed; mergeJob: Job }> {
  const { ledger, models } = ports;
  const journal = await ledger.offline.read();
  const feed = await subscribeReadModels(ledger, models, { saveSnapshots: true, until: journal?.base });
  const rules = [
    keyMergeRule(ports),
    partnerKeyMergeRule,
    domainKeyMergeRule,
    codeMergeRule,
    actionMergeRule,
    answerMergeRule,
    uploadLinkMergeRule,
    phoneNumberMergeRule(ports),
    webmailMergeRule(ports),
    pdfMergeRule({ ledger, closeMailbox: (pair, password) => closePdfMailbox(ports, pair, password) }),
  ];
  return { feed, ...(await createForkingLedger({ ...ports, feed, rules }, journal)) };
}
