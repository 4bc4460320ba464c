/**
 * Collects visitors' messages from the front end, which has sealed them to the gateways. Each front end process has
 * its own folder, since an old one finishes its uploads while a new one starts.
 */
import { randomBytes } from 'node:crypto';
import { lstatSync, rmSync, statfsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { visitorSubmissionId, visitorSubmissionName } from '#domain/partners/contact/visitor-submission.ts';
import { sealedUploadPath } from '#node/partners/webmail/compose/compose-calls.ts';
import type { Outbox } from '#node/partners/webmail/store/outbox.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';

const SUBMITTED_IDS_MAX = 10_000;
const DISK_SPACE_FACTOR = 2; // Base64 adds a third, and other uploads are in progress.

export interface VisitorCalls {
  /** Returns the path of a new folder for the caller's uploads. */
  createVisitorFolder(params: Record<never, never>): string;
  hasRoomForVisitor(params: { readonly sizeBytes: number }): boolean;
  /** Idempotent by `id`. Stores the message durably. Returns whether a gateway has collected it within a few seconds. */
  sendForVisitor(params: {
    readonly folder: string;
    readonly upload: string;
    readonly id: string;
  }): Promise<boolean>;
}

/** Emptied with its parent when the server starts. */
export const visitorFoldersPath = ({ webmailDrafts }: Pick<Layout, 'webmailDrafts'>): string =>
  join(webmailDrafts, 'visitors');

export function createVisitorInbox(
  layout: Pick<Layout, 'webmailDrafts'>,
  outbox: Pick<Outbox, 'put' | 'waitUntilCollected'>,
  freeBytesMin: number,
): VisitorCalls {
  const root = visitorFoldersPath(layout);
  const submitted = boundedCache<true>(SUBMITTED_IDS_MAX);
  return {
    createVisitorFolder: () => join(root, randomBytes(8).toString('hex')),
    hasRoomForVisitor({ sizeBytes }) {
      const { bavail, bsize } = statfsSync(root);
      return bavail * bsize - DISK_SPACE_FACTOR * sizeBytes >= freeBytesMin;
    },
    async sendForVisitor({ folder, upload, id }) {
      const name = visitorSubmissionName(id);
      if (!/^[0-9a-f]{16}$/.test(basename(folder)) || visitorSubmissionId(name) === null)
        throw new Error('invalid folder or message ID');
      const path = sealedUploadPath(join(root, basename(folder)), 'post', upload);
      if (!lstatSync(path).isFile()) throw new Error('not a file');
      if (submitted.has(id)) rmSync(path);
      else outbox.put(name, path);
      submitted.set(id, true);
      return outbox.waitUntilCollected(name);
    },
  };
}
