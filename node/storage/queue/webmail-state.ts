/**
 * How the webmail servers are, as `send` has found them: a file, written only when something has changed. `web` shows it.
 *
 * Shape: one row for each server that the gateways know; a gateway without one has no file.
 */
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

const atMs = z.number().nonnegative();

/** `away`: no answer. `another`: somebody else answers there. `unknown`: it has forgotten the gateways, add it anew. `full`: its disk. */
const PROBLEMS = ['away', 'another', 'unknown', 'full', 'damaged', 'other'] as const;

const serverSchema = z.object({
  name: z.string(),
  /** Null: it answers, and all is well. `text`: for an operator, in English. */
  problem: z.object({ kind: z.enum(PROBLEMS), text: z.string(), sinceMs: atMs }).nullable(),
  /** When it answered last; while nothing is wrong it does so now, and this is an older time. Null: never since it was added. */
  seenAtMs: atMs.nullable(),
  /** What it said of itself last; null: nothing yet. */
  counts: z
    .object({
      mailboxes: z.number(),
      /** Mails, drafts and answers in them. */
      items: z.number(),
      itemsBytes: z.number(),
      /** What partners have written and no gateway has fetched yet. */
      posts: z.number(),
      freeBytes: z.number(),
      /** Below it no mail is taken. */
      freeBytesMin: z.number(),
      /** When the certificate of the page for partners ends; absent: the server has none. */
      pageEndsAtMs: z.number().optional(),
    })
    .nullable(),
  /** Since when it lacks what another server has; null: it has all, or there is no other. */
  behindSinceMs: atMs.nullable(),
});

const stateSchema = z.object({
  v: z.literal(1),
  /** By name. One server alone holds each mailbox once: with its disk the mails are lost. */
  servers: z.array(serverSchema),
  /** What came from partners and could not be taken into the mail line; the files stay on the gateway. */
  refusedPosts: z.number(),
});

export type WebmailProblem = (typeof PROBLEMS)[number];
export type WebmailServerState = z.infer<typeof serverSchema>;
export type WebmailState = z.infer<typeof stateSchema>;

export const NO_WEBMAIL: WebmailState = { v: 1, servers: [], refusedPosts: 0 };

/** A server that was just added has no row yet; nothing is known from the file of another version. */
export function readWebmailState(layout: Pick<Layout, 'webmailState'>): WebmailState {
  const text = readTextIfExists(layout.webmailState);
  return (text && stateSchema.safeParse(JSON.parse(text)).data) || NO_WEBMAIL;
}

// The webmail servers, as `protect` tells `send` in a file that is sealed to the queue's key, since a private key stands in it. A
// storage format: a field is only ever added.

export interface WebmailFile {
  readonly v: 1;
  readonly servers: readonly WebmailRoute[];
  /** The settings sent to each server (node/partners/webmail/protocol/shared-settings.ts). */
  readonly settings: object;
}

export interface WebmailRoute {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** SHA-256 of its certificate, hex. */
  readonly fingerprint: string;
  /** Said once, to a server that does not know the gateways yet. */
  readonly secret: string;
  /** PEM. */
  readonly identity: { readonly certificate: string; readonly key: string };
}
