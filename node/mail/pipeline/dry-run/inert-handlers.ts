/** Responds to the requests that would change something, in a dry run. */

import type { LookupRequests, MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import type { Handlers } from '#node/platform/ipc/port.ts';

/** A handler for a request that a dry run never makes. */
export const unsupported = (limitation: string) => async (): Promise<never> => {
  throw new Error(`the dry run ${limitation}`);
};

export const INERT_HANDLERS: Handlers<Omit<MainPort, keyof LookupRequests>> = {
  challengeExpected: () => false,
  challengeResponse: () => ({ response: null }),
  announceSigner: () => null,
  recordReceivedKey: () => null,
  isEligibleForFirstUse: () => false,
  trustOnFirstUse: () => 'log-unavailable',
  areKeysStored: () => false,
  claimFirstNotice: () => false,
  recordPhoneNumber: () => null,
  pdfPassword: unsupported('makes no PDF'),
  mailbox: unsupported('fills no mailbox'),
  recall: () => 'message',
  findRecalledRecipients: () => [],
  answers: () => new Map(),
  uploadLinks: () => new Map(),
  findStoppedEntries: () => [],
};
