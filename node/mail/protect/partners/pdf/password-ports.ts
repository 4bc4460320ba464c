/** What the modules that resolve a PDF password depend on, and the metadata of the commands that they record. */

import type { MailContext } from '#node/mail/context/context.ts';
import type { Sms } from '#node/mail/sms/sms.ts';
import type { PairId } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { type CommandMeta, nodeMeta } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';

export interface PdfPasswordPorts
  extends Pick<MailContext, 'node' | 'layout' | 'models' | 'feed' | 'nowMs' | 'log'> {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
  readonly keys: Pick<
    KeysPort,
    'generatePdfPassword' | 'sealPdfPassword' | 'sealToken' | 'signMessengerRequest'
  >;
  readonly pdfKeys: PdfKeysPort;
  readonly sms: Sms;
  readonly fetch: Pick<FetchPort, 'post'>;
  readonly outbox: Pick<Outbox, 'record' | 'has'>;
  /** Absent if there are no other gateways. */
  readonly gateways?: { mayHaveUnmergedChanges(): Promise<boolean> };
  /** The deferred messages, by spool id. */
  readonly state?: { readonly reasons: ReadonlyMap<string, string> };
}

export function createPairMeta(
  ports: PdfPasswordPorts,
  action: string,
  pair: PairId,
  spoolId: string,
): CommandMeta {
  return nodeMeta(
    ports.node,
    `pdf|${action}|${spoolId}|${pair.sender}|${pair.recipient}`,
    action,
    ports.nowMs(),
  );
}
