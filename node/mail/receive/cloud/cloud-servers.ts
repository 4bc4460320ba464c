/**
 * The configured cloud mail servers, as published by `protect` (node/mail/protect/publishing/publish-cloud.ts).
 *
 * The file is checked at most every CHECK_INTERVAL_MS. If it is missing there are none; if it is unreadable, the previous list
 * stays.
 */

import { readFileSync, statSync } from 'node:fs';
import type { BlockList } from 'node:net';
import { z } from 'zod';
import { CLOUD_KINDS } from '#domain/mail/cloud/cloud-settings.ts';
import { toBlockList } from '#node/platform/auth/peer-list.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const CHECK_INTERVAL_MS = 250; // The same interval as for mail domains.

const fileSchema = z.object({
  v: z.literal(1),
  servers: z.array(
    z.object({
      name: z.string(),
      kind: z.enum(CLOUD_KINDS),
      domains: z.array(z.string()),
      tenantId: z.string().nullable(),
      ranges: z.array(z.string()),
      /** The ranges that the provider uses for mail it could not verify. */
      unverified: z.array(z.string()),
      /** SHA-256 of the valid shared secrets, base64url. */
      proofs: z.array(z.string()),
      mailboxHost: z.object({ host: z.string(), port: z.number() }).nullable().default(null),
    }),
  ),
});

export interface CloudPeer {
  readonly name: string;
  readonly kind: z.infer<typeof fileSchema>['servers'][number]['kind'];
  /** The mail domains whose mailboxes it hosts. */
  readonly domains: ReadonlySet<string>;
  readonly tenantId: string | null;
  /** SHA-256 digests of the valid shared secrets. */
  readonly proofs: readonly Buffer[];
  /** Where mail for its domains is delivered; null while the mailer table decides that. */
  readonly mailboxHost?: { readonly host: string; readonly port: number } | null;
  readonly ranges: BlockList;
  readonly unverified: BlockList;
}

/** Returns a cheap getter for the current list. */
export function openCloudPeers(path: string, log: Log): () => readonly CloudPeer[] {
  let peers: readonly CloudPeer[] = [];
  let version = '';
  let checkedMs = Number.NEGATIVE_INFINITY;
  return () => {
    const nowMs = performance.now();
    if (nowMs - checkedMs < CHECK_INTERVAL_MS) return peers;
    checkedMs = nowMs;
    try {
      const stats = statSync(path, { throwIfNoEntry: false });
      const fileVersion = stats ? `${stats.ino} ${stats.mtimeMs} ${stats.size}` : '';
      if (fileVersion === version) return peers;
      peers = stats ? fileSchema.parse(JSON.parse(readFileSync(path, 'utf8'))).servers.map(toCloudPeer) : [];
      version = fileVersion;
    } catch (error) {
      log.error({ error: (error as Error).message }, 'cannot read the list of cloud mail servers');
    }
    return peers;
  };
}

function toCloudPeer(server: z.infer<typeof fileSchema>['servers'][number]): CloudPeer {
  const { domains, proofs, ranges, unverified } = server;
  return {
    ...server,
    domains: new Set(domains),
    proofs: proofs.map((digest) => Buffer.from(digest, 'base64url')),
    ranges: toBlockList(ranges),
    unverified: toBlockList(unverified),
  };
}
