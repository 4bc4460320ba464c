/** What this gateway is to the others; without `sealgate cluster init` or `join` nothing of it is used. */
import { z } from 'zod';
import { filePath, port, programPath } from './setting-schemas.ts';

export const clusterSettings = z.strictObject({
  /** Where the other gateways reach this one: HTTP/2 with mutual TLS. */
  peer: z
    .strictObject({
      address: z.string().default('127.0.0.1'),
      port: port.default(2528),
      /** `host:port` as the others dial it; `address:port` when not given. */
      advertise: z
        .string()
        .regex(/^[^\s/]+:\d{1,5}$/, 'host:port')
        .optional(),
    })
    .prefault({}),
  etcd: z
    .strictObject({
      address: z.string().default('127.0.0.1'),
      clientPort: port.default(2379),
      peerPort: port.default(2380),
      /** Host name or address as the others dial it; `address` when not given. */
      advertiseHost: z.string().min(1).optional(),
      binary: programPath.default('etcd'),
      /** The round trip between the voters, at least 100; an election takes ten of them. */
      heartbeatMs: z.number().int().min(10).max(5000).default(100),
      /** What etcd may hold at most, the same on all voters; a quarter of it is where operators are told. */
      quotaBytes: z
        .number()
        .int()
        .min(16 * 1024 * 1024)
        .max(8 * 1024 * 1024 * 1024)
        .default(2 * 1024 * 1024 * 1024),
    })
    .prefault({}),
  /** How much of the log stays in etcd; every gateway has all of it. */
  log: z
    .strictObject({
      keptEvents: z.number().int().min(1).default(20_000),
      /** The gateways sign a checkpoint every so many events; the same on all of them. */
      checkpointEvents: z.number().int().min(1).default(10_000),
      /** A gateway silent for longer no longer holds events in etcd; it catches up from another one. */
      silentMs: z
        .number()
        .int()
        .min(1000)
        .default(7 * 86_400_000),
      trimEveryMs: z.number().int().min(100).default(60_000),
    })
    .prefault({}),
  /** An etcd of the operator's own as the database of the cluster; without it etcd runs inside the gateways. */
  external: z
    .strictObject({
      endpoints: z
        .array(z.string().regex(/^[^\s/]+:\d{1,5}$/, 'host:port'))
        .min(1)
        .max(9),
      /** PEM files: who the servers are, and who this gateway is to them. */
      ca: filePath,
      clientCertificate: filePath,
      key: filePath,
      /** In front of every key; nothing outside of it is read or written. */
      prefix: z.string().regex(/^\/(?:[A-Za-z0-9._-]{1,63}\/){1,8}$/, 'begins and ends with a slash'),
    })
    .optional(),
  /** Location of this gateway: copies of mails go to another one first. */
  site: z
    .string()
    .regex(/^[A-Za-z0-9 ._-]{0,63}$/, 'letters, digits, dots, hyphens')
    .default(''),
  /** A gateway that is silent for so long may be taken over. */
  leaseTtlMs: z.number().int().min(1000).max(600_000).default(15_000),
});
