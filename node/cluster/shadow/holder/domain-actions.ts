/** Reads the queue commands that operators have given for whole domains. */
import { canonicalDomain, getDomain } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { parseAction, type QueueAction } from '#domain/mail/action-spellings.ts';
import {
  type DomainQueueActed,
  domainQueueStream,
  messageActionsDecider,
} from '#domain/mail/message-actions.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export type RecordedDomainAction = Omit<DomainQueueActed, 'act'> & {
  readonly action: QueueAction;
  readonly position: bigint;
};

/** Returns those that concern any of the addresses, oldest first. */
export async function loadDomainActions(
  ledger: Pick<LedgerPort, 'readStream'>,
  addresses: readonly string[],
): Promise<RecordedDomainAction[]> {
  const actions: RecordedDomainAction[] = [];
  for (const pattern of new Set(addresses.flatMap(listDomainPatterns)))
    for (const stored of await ledger.readStream(domainQueueStream(pattern))) {
      const { act, ...event } = decodeEvent<DomainQueueActed>(messageActionsDecider, stored);
      actions.push({ ...event, action: parseAction('api', act).action, position: stored.position });
    }
  return actions.sort((a, b) => Number(a.position - b.position));
}

/** The patterns that match the address's domain: for `a.example`, they are `a.example`, `.a.example` and `.example`. */
function listDomainPatterns(address: string): string[] {
  const domain = getDomain(address).toLowerCase();
  const labels = (canonicalDomain(domain) ?? domain).split('.');
  return [labels.join('.'), ...labels.map((_, index) => `.${labels.slice(index).join('.')}`)];
}
