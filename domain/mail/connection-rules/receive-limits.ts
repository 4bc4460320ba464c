/** Global connection limits that an administrator can change at run time. An absent limit falls back to `sealgate.yaml`. */
import { z } from 'zod';
import { HOUR_MS } from '#domain/kernel/time-units.ts';

/** How much is logged about SMTP sessions. `commands` also logs each command, including its addresses. */
const SESSION_LOGS = ['none', 'sessions', 'commands'] as const;

const SIZE_BYTES_MAX = 2 * 1024 ** 3;

/** `later` rejects with a temporary error, in case a record is only briefly missing. */
const actionSchema = z.enum(['off', 'later', 'refuse']);

/**
 * The DNS checks on a client and its mail, and the action to take when one fails.
 *
 * A resolver timeout or error does not count as a failed check, so nothing is rejected.
 */
export const dnsChecksSchema = z.strictObject({
  /** The client's address has a reverse DNS name that resolves back to it. */
  peerName: actionSchema.optional(),
  /** The name that the client gives with EHLO exists. */
  heloName: actionSchema.optional(),
  /** The sender's domain can receive mail, so that replies and bounces can be delivered. */
  senderDomain: actionSchema.optional(),
  /** The domain of an external recipient can receive mail. */
  recipientDomain: actionSchema.optional(),
});

export type DnsChecks = z.infer<typeof dnsChecksSchema>;

export type DnsCheck = keyof DnsChecks;

export const receiveLimitsSchema = z.strictObject({
  /** Per message. */
  sizeBytesMax: z.number().int().min(10_000).max(SIZE_BYTES_MAX).optional(),
  /** Per message. RFC 5321 §4.5.3.1.8 requires at least 100. */
  recipientsMax: z.number().int().min(1).max(100_000).optional(),
  connectionsMax: z.number().int().min(1).max(100_000).optional(),
  /** Per client address. */
  connectionsPerPeerMax: z.number().int().min(1).max(100_000).optional(),
  /** A client that is idle for this long is disconnected. RFC 5321 §4.5.3.2.7 recommends at least five minutes. */
  idleTimeoutMs: z.number().int().min(5000).max(HOUR_MS).optional(),
  receivedLinesMax: z.number().int().min(1).max(1000).optional(),
  /** The first three checks apply only on external listeners. */
  dns: dnsChecksSchema.optional(),
  sessionLog: z.enum(SESSION_LOGS).optional(),
});

export type ReceiveLimits = z.infer<typeof receiveLimitsSchema>;

/** A rule's checks override the global ones; `off` in a rule disables a check. */
export function resolveDnsChecks(
  rule: DnsChecks = {},
  globalChecks: DnsChecks = {},
): [DnsCheck, 'later' | 'refuse'][] {
  const actions = { ...globalChecks, ...rule };
  return (Object.keys(actions) as DnsCheck[]).flatMap((check) => {
    const action = actions[check];
    return action === undefined || action === 'off' ? [] : [[check, action]];
  });
}
