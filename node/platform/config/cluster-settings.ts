/** Cluster settings of this gateway. They take effect only after `sealgate cluster init` or `join`. */
import { z } from 'zod';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { editable } from './editable.ts';
import { filePath, listenAddress, port, programPath } from './setting-schemas.ts';

export const DEFAULT_CLUSTER_PORT = 2528;

const hostAndPort = z.string().regex(/^[^\s/]+:\d{1,5}$/, 'host:port');

export const clusterSettings = z.strictObject({
  /** The listener for other gateways: HTTP/2 with mutual TLS. */
  peer: z
    .strictObject({
      address: listenAddress,
      port: port.default(DEFAULT_CLUSTER_PORT),
      /** The `host:port` that the others connect to. Defaults to `address:port`. */
      advertise: hostAndPort.optional(),
    })
    .prefault({}),
  etcd: z
    .strictObject({
      address: listenAddress,
      clientPort: port.default(2379),
      peerPort: port.default(2380),
      /** The host name or address that the others connect to. Defaults to `address`. */
      advertiseHost: z.string().min(1).optional(),
      binary: programPath.default('etcd'),
      /** The round-trip time between voters, but at least 100. The election timeout is ten times this. */
      heartbeatMs: z.number().int().min(10).max(5000).default(100),
      /** etcd's storage quota, the same on all voters. An alert is raised at a quarter of it. */
      quotaBytes: z
        .number()
        .int()
        .min(16 * 1024 * 1024)
        .max(8 * 1024 * 1024 * 1024)
        .default(2 * 1024 * 1024 * 1024),
    })
    .prefault({}),
  /** How much of the log stays in etcd. Every gateway has a complete copy. */
  log: z
    .strictObject({
      keptEvents: z.number().int().min(1).default(20_000),
      /** The number of events between signed checkpoints. Must be the same on all gateways. */
      checkpointEvents: z.number().int().min(1).default(10_000),
      /** After this long, events are no longer retained for an unreachable gateway. It catches up from another one. */
      silentMs: z
        .number()
        .int()
        .min(1000)
        .default(7 * DAY_MS),
      trimEveryMs: z.number().int().min(100).default(60_000),
    })
    .prefault({}),
  /** An external etcd as the cluster's database. Without it, the gateways run etcd themselves. */
  external: z
    .strictObject({
      endpoints: z.array(hostAndPort).min(1).max(9),
      /** PEM files: the servers' CA, and this gateway's client certificate and key. */
      ca: filePath,
      clientCertificate: filePath,
      key: filePath,
      /** The prefix of every key. Nothing outside it is read or written. */
      prefix: z.string().regex(/^\/(?:[A-Za-z0-9._-]{1,63}\/){1,8}$/, 'begins and ends with a slash'),
    })
    .optional(),
  /** This gateway's location. Message copies preferably go to another site. */
  site: z
    .string()
    .regex(/^[A-Za-z0-9 ._-]{0,63}$/, 'letters, digits, dots, hyphens')
    .default(''),
  /** A gateway that is unreachable for this long may be taken over. */
  leaseTtlMs: z.number().int().min(1000).max(600_000).default(15_000),
  /** In a pair without a witness, the standby delivers the voter's messages once the voter has been silent this long. */
  takeoverAfterMs: editable(z.union([z.number().int().min(1000), z.literal('never')]).default('never'), {
    role: 'system',
    isApprovalExempt: true,
  }),
  /** How long after its last contact with a majority a gateway still creates keys and passwords and accepts sign-in codes. */
  offlineLimitMs: editable(z.union([z.number().int().min(1000), z.literal('off')]).default('off'), {
    role: 'system',
  }),
});
