/** A domain in a queue command or ETRN: `example.org`, or `.example.org` to include its subdomains (RFC 1985 §5.3.1). */

import { domainOf } from '#node/mail/routing/mailer-table.ts';
import { type DeferredMessage, stateOf } from './queue/state-journal.ts';

export interface DomainPattern {
  /** Whether the address is in the domain. */
  fits(address: string): boolean;
  /** Whether the message has a waiting recipient in the domain. Cheap for messages that do not. */
  isWaitedFor(mail: DeferredMessage): boolean;
}

export function domainPattern(pattern: string): DomainPattern {
  const includesSubdomains = /^[.@]/.test(pattern);
  const domain = domainOf(`@${pattern.replace(/^[.@]+/, '')}`);
  const fits = (address: string): boolean => {
    const own = domainOf(address);
    return own === domain || (includesSubdomains && own.endsWith(`.${domain}`));
  };
  return {
    fits,
    isWaitedFor: (mail) =>
      // Queued addresses are canonical, except that older versions may have written upper case.
      (mail.line.includes(domain) || /[^\x00-\x7f]|@[^"]*[A-Z]/.test(mail.line)) &&
      stateOf(mail).recipients.some(({ state, address }) => state === 'waiting' && fits(address)),
  };
}
