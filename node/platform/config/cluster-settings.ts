/** Cluster settings of this gateway. They take effect only after `sealgate cluster init` or `join`. */
import { z } from 'zod';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { editable } from './editable.ts';
import { filePath, listenAddress, port, programPath } from './setting-schemas.ts';

export const DEFAULT_CLUSTER_PORT = 2528;

const hostAndPort = z.string().regex(/^[^\s/]+:\d{1,5}$/, 'host:port');

export const clusterSettings = z.strictObject({
  peer: z
    .strictObject({
      address: listenAddress,
      port: port.default(DEFAULT_CLUSTER_PORT),
      advertise: hostAndPort.optional(),
    })
    .prefault({}),
  etcd: z
    .strictObject({
      address: listenAddress,
      clientPort: port.default(2379),
      peerPort: port.default(2380),
      advertiseHost: z.string().min(1).optional(),
      binary: programPath.default('etcd'),
      heartbeatMs: z.number().int().min(10).max(5000).default(100),
      quotaBytes: z
        .number()
        .int()
        .min(16 * 1024 * 1024)
        .max(8 * 1024 * 1024 * 1024)
        .default(2 * 1024 * 1024 * 1024),
    })
    .prefault({}),
  log: z
    .strictObject({
      keptEvents: z.number().int().min(1).default(20_000),
      checkpointEvents: z.number().int().min(1).default(10_000),
      silentMs: z
        .number()
        .int()
        .min(1000)
        .default(7 * DAY_MS),
      trimEveryMs: z.number().int().min(100).default(60_000),
    })
    .prefault({}),
  external: z
    .strictObject({
      endpoints: z.array(hostAndPort).min(1).max(9),
      ca: filePath,
      clientCertificate: filePath,
      key: filePath,
      prefix: z.string().regex(/^\/(?:[A-Za-z0-9._-]{1,63}\/){1,8}$/, 'begins and ends with a slash'),
    })
    .optional(),
  site: z
    .string()
    .regex(/^[A-Za-z0-9 ._-]{0,63}$/, 'letters, digits, dots, hyphens')
    .default(''),
  leaseTtlMs: z.number().int().min(1000).max(600_000).default(15_000),
  takeoverAfterMs: editable(z.union([z.number().int().min(1000), z.literal('never')]).default('never'), {
    role: 'system',
    isApprovalExempt: true,
  }),
  offlineLimitMs: editable(z.union([z.number().int().min(1000), z.literal('off')]).default('off'), {
    role: 'system',
  }),
});
