/**
 * Limits for all connections that an operator sets while the gateway runs. One that is absent is as `sealgate.yaml` has it.
 */
import { z } from 'zod';
import { dnsChecksSchema } from './dns-checks.ts';

/** What the operational log has about sessions; `commands`: each command, too, with the addresses in it. */
const SESSION_LOGS = ['none', 'sessions', 'commands'] as const;

const SIZE_BYTES_MAX = 2 * 1024 ** 3;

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
