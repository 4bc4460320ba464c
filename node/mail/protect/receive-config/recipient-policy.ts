/**
 * Tells `receive` whose mail it takes from outside.
 *
 * Written anew when something of it changes: our mail domains, how recipients in them are judged, the people where only
 * known ones get mail, and the recipients that rules serve without a mailbox. Whoever else is named from outside is
 * refused before the mail is taken, so that the gateway is no relay and sends no backscatter.
 */

import { ruledRecipients } from '#domain/policy/ruled-recipients.ts';
import type { RecipientCheck } from '#domain/users/mail-domain.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type PublishedFile, tellReceive } from './published-file.ts';

/** A storage format, read by `receive`. */
interface ReceivePolicy {
  readonly v: 1;
  readonly domains: readonly string[];
  readonly checks: Readonly<Record<string, RecipientCheck>>;
  /** Those of domains where only known people get mail. */
  readonly people: readonly string[];
  /** Patterns: the recipients that the common rules serve. */
  readonly ruled: readonly string[];
  /** The same of organisations with rules of their own, whose domains the common ones say nothing about. */
  readonly ownRules: readonly { readonly domains: readonly string[]; readonly ruled: readonly string[] }[];
}

export const publishReceivePolicy = (layout: Layout, models: ReadModels, log: Log): PublishedFile =>
  tellReceive(layout.receivePolicy, models, log, (now) => JSON.stringify(policyOf(now)));

function policyOf({ people, policy, organisations, deputies, directory }: ReadModels): ReceivePolicy {
  const domains = [...people.domains()].sort((a, b) => (a.domain < b.domain ? -1 : 1));
  const known = new Set(domains.filter((d) => d.recipientCheck === 'people').map((d) => d.domain));
  const addresses = new Set<string>();
  if (known.size > 0) {
    for (const { address } of people.people()) addresses.add(address.toLowerCase());
    // Mail still comes for names of before a marriage, and for colleagues who have left and have a successor.
    for (const address of people.formerAddresses()) addresses.add(address.toLowerCase());
    for (const { address } of deputies.all())
      for (const one of [address, ...directory.addressesOfAccount(address).former])
        addresses.add(one.toLowerCase());
  }
  return {
    v: 1,
    domains: domains.map(({ domain }) => domain),
    checks: Object.fromEntries(domains.map(({ domain, recipientCheck }) => [domain, recipientCheck])),
    people: [...addresses].filter((address) => known.has(address.slice(address.lastIndexOf('@') + 1))).sort(),
    ruled: policy.published ? ruledRecipients(policy.published.book) : [],
    ownRules: organisations.names().flatMap((name) => {
      const own = policy.of(name).published;
      const theirs = domains.filter(({ organisation }) => organisation === name);
      return own ? [{ domains: theirs.map(({ domain }) => domain), ruled: ruledRecipients(own.book) }] : [];
    }),
  };
}
