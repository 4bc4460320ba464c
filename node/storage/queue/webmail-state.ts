/**
 * The status of the webmail servers as `send` last saw it, in a file that is written only on change. `web` displays it.
 *
 * It has one row per known server. A gateway without webmail servers has no file.
 */
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

const atMs = z.number().nonnegative();

/**
 * `away`: no response. `another`: a different server responds. `unknown`: it has forgotten the gateways and must be
 * added again. `full`: its disk is full.
 */
const PROBLEMS = ['away', 'another', 'unknown', 'full', 'damaged', 'other'] as const;

const serverSchema = z.object({
  name: z.string(),
  /** Null if the server is healthy. `text` is for operators, in English. */
  problem: z.object({ kind: z.enum(PROBLEMS), text: z.string(), sinceMs: atMs }).nullable(),
  /** When it last responded, or null if it never has. Not updated while it is healthy. */
  seenAtMs: atMs.nullable(),
  /** The statistics that it last reported, or null if there are none yet. */
  counts: z
    .object({
      mailboxes: z.number(),
      /** The messages, drafts and replies in the mailboxes. */
      items: z.number(),
      itemsBytes: z.number(),
      /** Submissions from external users that no gateway has fetched yet. */
      posts: z.number(),
      freeBytes: z.number(),
      /** No mail is accepted below this. */
      freeBytesMin: z.number(),
      /** When the webmail site's certificate expires. Absent if the server has none. */
      pageEndsAtMs: z.number().optional(),
      /** Identifies the host certificates that it has installed. */
      hostsDigest: z.string().optional(),
    })
    .nullable(),
  /** Since when it has lagged behind another server. Null if it is in sync or is the only one. */
  behindSinceMs: atMs.nullable(),
  /** The reachable servers whose mailboxes it has fully replicated. Absent if there are none. */
  hasAllOf: z.array(z.string()).optional(),
  /** The protocol features that it last reported. Absent for the first releases. */
  features: z.array(z.string()).optional(),
  /** Present if it runs an older release that ignores a setting which is in use. */
  isOutdated: z.literal(true).optional(),
});

const stateSchema = z.object({
  v: z.literal(1),
  /** One entry per server. With a single server, losing its disk loses the messages. */
  servers: z.array(serverSchema),
  /** Submissions from external users that the pipeline could not accept. Their files remain on the gateway. */
  refusedPosts: z.number(),
});

export type WebmailProblem = (typeof PROBLEMS)[number];
export type WebmailServerState = z.infer<typeof serverSchema>;
export type WebmailState = z.infer<typeof stateSchema>;

export const NO_WEBMAIL: WebmailState = { v: 1, servers: [], refusedPosts: 0 };

/** A newly added server has no row yet. A file from an incompatible version counts as empty. */
export function readWebmailState(layout: Pick<Layout, 'webmailState'>): WebmailState {
  const text = readTextIfExists(layout.webmailState);
  if (!text) return NO_WEBMAIL;
  return stateSchema.safeParse(JSON.parse(text)).data ?? NO_WEBMAIL;
}

// The webmail servers. `protect` passes them to `send` in a file sealed to the queue's key, since they include a
// private key. A storage format: fields may only be added.

export interface WebmailFile {
  readonly v: 1;
  readonly servers: readonly WebmailRoute[];
  /** The settings sent to each server (node/partners/webmail/protocol/shared-settings.ts). */
  readonly settings: object;
  /** The certificates of the domains' host names (node/pki/tls/host-certificates.ts). Absent if there never were any. */
  readonly hosts?: readonly object[];
  /** Whether a setting is in use that older servers ignore. */
  readonly needsUpgrade?: boolean;
  /** This gateway cannot write to the event log, so the servers should prefer another for their pages' requests. */
  readonly isStandby?: boolean;
}

export interface WebmailRoute {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** SHA-256 of its certificate, hex. */
  readonly fingerprint: string;
  /** Sent once, to a server that does not know the gateways yet. */
  readonly secret: string;
  /** PEM. */
  readonly identity: { readonly certificate: string; readonly key: string };
}
