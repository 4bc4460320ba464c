/**
 * Limits for all connections that an operator sets while the gateway runs. One that is absent is as `sealgate.yaml` has it.
 */
import { z } from 'zod';

/** What the operational log has about sessions; `commands`: each command, too, with the addresses in it. */
const SESSION_LOGS = ['none', 'sessions', 'commands'] as const;

const SIZE_BYTES_MAX = 2 * 1024 ** 3;

/** `later`: refused for now, in case a record is only missing for a while. */
const actionSchema = z.enum(['off', 'later', 'refuse']);

/**
 * What DNS is asked about a client and its mail, and what follows when the answer is no.
 *
 * A resolver that is silent or broken is no answer: then nothing is refused.
 */
export const dnsChecksSchema = z.strictObject({
  /** The client's address has a name that leads back to it. */
  peerName: actionSchema.optional(),
  /** The name that the client gives with EHLO exists. */
  heloName: actionSchema.optional(),
  /** The sender's domain can receive mail, so that an answer or a report gets there. */
  senderDomain: actionSchema.optional(),
  /** The domain of a recipient elsewhere can receive mail. */
  recipientDomain: actionSchema.optional(),
});

export type DnsChecks = z.infer<typeof dnsChecksSchema>;

export type DnsCheck = keyof DnsChecks;

export const receiveLimitsSchema = z.strictObject({
  /** Of one mail. */
  sizeBytesMax: z.number().int().min(10_000).max(SIZE_BYTES_MAX).optional(),
  /** Of one mail. RFC 5321 §4.5.3.1.8 wants at least 100. */
  recipientsMax: z.number().int().min(1).max(100_000).optional(),
  connectionsMax: z.number().int().min(1).max(100_000).optional(),
  /** Of one client address. */
  connectionsPerPeerMax: z.number().int().min(1).max(100_000).optional(),
  /** A client that says nothing for so long is disconnected. RFC 5321 §4.5.3.2.7 wants at least five minutes. */
  idleTimeoutMs: z.number().int().min(5000).max(3_600_000).optional(),
  receivedLinesMax: z.number().int().min(1).max(1000).optional(),
  /** The first three are asked about clients of listeners for the outside only. */
  dns: dnsChecksSchema.optional(),
  sessionLog: z.enum(SESSION_LOGS).optional(),
});

export type ReceiveLimits = z.infer<typeof receiveLimitsSchema>;

/** Those of a rule win over those for all; `off` there switches one off. */
export function checksOf(rule: DnsChecks = {}, all: DnsChecks = {}): [DnsCheck, 'later' | 'refuse'][] {
  const actions = { ...all, ...rule };
  return (Object.keys(actions) as DnsCheck[]).flatMap((check) => {
    const then = actions[check];
    return then === undefined || then === 'off' ? [] : [[check, then]];
  });
}
