/**
 * What DNS is asked about a client and its mail, and what follows when the answer is no.
 *
 * A resolver that is silent or broken is no answer: then nothing is refused.
 */
import { z } from 'zod';

/** `later`: refused for now, in case a record is only missing for a while. */
const followsSchema = z.enum(['off', 'later', 'refuse']);

export const dnsChecksSchema = z.strictObject({
  /** The client's address has a name that leads back to it. */
  peerName: followsSchema.optional(),
  /** The name that the client gives with EHLO exists. */
  heloName: followsSchema.optional(),
  /** The sender's domain can receive mail, so that an answer or a report gets there. */
  senderDomain: followsSchema.optional(),
  /** The domain of a recipient elsewhere can receive mail. */
  recipientDomain: followsSchema.optional(),
});
export type DnsChecks = z.infer<typeof dnsChecksSchema>;
export type DnsCheck = keyof DnsChecks;

/** Those of a rule win over those for all; `off` there switches one off. */
export function checksOf(rule: DnsChecks = {}, all: DnsChecks = {}): [DnsCheck, 'later' | 'refuse'][] {
  const follows = { ...all, ...rule };
  return (Object.keys(follows) as DnsCheck[]).flatMap((check) => {
    const then = follows[check];
    return then === undefined || then === 'off' ? [] : [[check, then]];
  });
}
