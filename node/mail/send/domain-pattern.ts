/** The domains that an operator, or ETRN, means: `example.org`, or `.example.org` for it and all below it (RFC 1985 §5.3.1). */

import { domainOf } from '#node/mail/routing/mailer-table.ts';
import type { DeferredMessage } from './queue/state-journal.ts';
import { stateOf } from './queue/state-journal.ts';

export interface DomainPattern {
  fits(address: string): boolean;
  /** Somebody in the domain waits for this mail. Cheap for the mails of others. */
  isWaitedFor(mail: DeferredMessage): boolean;
}

export function domainPattern(written: string): DomainPattern {
  const isTree = /^[.@]/.test(written);
  const domain = domainOf(`@${written.replace(/^[.@]+/, '')}`);
  const fits = (address: string): boolean => {
    const own = domainOf(address);
    return own === domain || (isTree && own.endsWith(`.${domain}`));
  };
  return {
    fits,
    isWaitedFor: (mail) =>
      // Addresses are canonical in the queue; only those of older gateways may have capitals.
      (mail.line.includes(domain) || /[^\x00-\x7f]|@[^"]*[A-Z]/.test(mail.line)) &&
      stateOf(mail).recipients.some(({ state, address }) => state === 'waiting' && fits(address)),
  };
}
