/**
 * Collects submitted messages from the sessions. Each consists of two sealed files, one for the gateways and one for
 * the author's mailbox; the server can read neither.
 *
 * The message goes to the outbox first, so a crash between the two steps leaves it out of the Sent folder but never
 * loses it.
 *
 * Names on disk: the folder `post` holds the files for the gateways, and `own` those for the mailbox. A submission's
 * kind is `a` for a message and `k` for a key. Mailbox items start with `s.` (sent), `d.` (draft) or `c.` (header index).
 */

import { randomBytes } from 'node:crypto';
import { createReadStream, lstatSync, renameSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { KeyedLock } from '#domain/kernel/lock.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  findReachedLimit,
  isMailboxFull,
  type LimitReached,
  type SendingLimits,
  UNSET_SENDING_LIMITS,
} from '#domain/partners/contact/sending-limits.ts';
import { formatSubmissionName, parseSubmissionName } from '#domain/partners/webmail/submission.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import { createUsageLog } from '#node/partners/limits/usage-log.ts';
import { ITEM_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import type { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import type { Outbox } from '#node/partners/webmail/store/outbox.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type ComposeCalls, sealedUploadPath } from './compose-calls.ts';

const DISK_SPACE_FACTOR = 4; // One copy for the gateways and one for the mailbox, both in base64; the latter briefly exists twice.
const READ_BYTES = 1024 * 1024; // Each chunk is one write to the store.

interface Ports {
  readonly store: MailboxStore;
  readonly outbox: Outbox;
  /** A folder for temporary files, on the store's file system. */
  readonly scratch: string;
  readonly freeBytesMin: number;
  readonly log: Log;
  /** The defaults apply until a gateway sends others. */
  readonly limits?: () => SendingLimits | undefined;
}

interface SubmittingSession {
  readonly mailbox: string;
  /** The session's own folder. */
  readonly folder: string;
  readonly retentionDays: number;
  /** The digest of the browser's network. */
  readonly network: string;
}

type Params<Name extends keyof ComposeCalls> = Parameters<ComposeCalls[Name]>[0];

export function createSubmissionReceiver(ports: Ports): (session: SubmittingSession) => ComposeCalls {
  const receiver = new SubmissionReceiver(ports);
  return (session) => ({
    hasDiskSpace: ({ sizeBytes }) => receiver.hasDiskSpace(sizeBytes),
    send: (params) => receiver.send(session, params),
    isFull: () => receiver.isFull(session.mailbox),
    sendKey: (params) => receiver.sendKey(session, params),
    listPending: () => receiver.listPending(session.mailbox),
    saveDraft: (params) => receiver.saveDraft(session, params),
  });
}

/** Implements ComposeCalls for all sessions. */
class SubmissionReceiver {
  readonly #ports: Ports;
  readonly #usageByNetwork = createUsageLog();
  /** Shared by all sessions of a mailbox, since two of them may submit the same form or draft. */
  readonly #mailboxLock = new KeyedLock();

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  hasDiskSpace(sizeBytes: number): boolean {
    const { bavail, bsize } = statfsSync(this.#ports.scratch);
    return bavail * bsize - DISK_SPACE_FACTOR * sizeBytes >= this.#ports.freeBytesMin;
  }

  async isFull(mailbox: string): Promise<boolean> {
    const ownItems = (await this.#ports.store.listItems(mailbox)).filter(({ name }) => /^[sd]\./.test(name));
    const usedBytes = ownItems.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    return isMailboxFull(this.#limits, usedBytes);
  }

  async send(session: SubmittingSession, params: Params<'send'>): Promise<LimitReached | null> {
    const { mailbox } = session;
    const fileName = formatSubmissionName({ kind: 'a', id: params.id, mailbox });
    if (parseSubmissionName(fileName) === null) throw new Error('invalid message ID');
    const exceeded = await this.#mailboxLock.run(mailbox, () =>
      this.#storeMessage(session, params, fileName),
    );
    if (!exceeded) await this.#ports.outbox.waitUntilCollected(fileName);
    return exceeded;
  }

  async sendKey({ mailbox, folder }: SubmittingSession, { upload }: Params<'sendKey'>): Promise<boolean> {
    const { outbox, scratch } = this.#ports;
    const fileName = formatSubmissionName({ kind: 'k', id: upload, mailbox });
    outbox.put(fileName, claimFile(scratch, sealedUploadPath(folder, 'post', upload)));
    return outbox.waitUntilCollected(fileName);
  }

  listPending(mailbox: string): string[] {
    return this.#ports.outbox.list().flatMap(({ name }) => {
      const submission = parseSubmissionName(name);
      return submission?.kind === 'a' && submission.mailbox === mailbox ? [submission.id] : [];
    });
  }

  saveDraft(
    session: SubmittingSession,
    { name, baseVersion, upload, signIn }: Params<'saveDraft'>,
  ): Promise<number | null> {
    const { store, scratch } = this.#ports;
    const { mailbox, folder } = session;
    return this.#mailboxLock.run(mailbox, async () => {
      // The header index (`c.…`) is stored the same way.
      if (!/^[cd]\./.test(name) || !ITEM_NAME.test(name)) throw new Error('invalid draft name');
      const path = claimFile(scratch, sealedUploadPath(folder, 'own', upload));
      const existing = await store.getItem(mailbox, name);
      if (existing === null && name.startsWith('d.') && (await this.isFull(mailbox))) {
        rmSync(path, { force: true });
        throw new Error('the mailbox is full');
      }
      if (existing?.goneAtMs !== undefined || (existing?.version ?? 0) !== baseVersion) {
        rmSync(path, { force: true });
        return null;
      }
      await storeItem(store, session, { name, version: baseVersion + 1, signIn }, path);
      return baseVersion + 1;
    });
  }

  get #limits(): SendingLimits {
    return this.#ports.limits?.() ?? UNSET_SENDING_LIMITS;
  }

  /** Puts the message into the outbox as `fileName`, and then into the Sent folder. */
  async #storeMessage(
    session: SubmittingSession,
    { id, upload, signIn }: Params<'send'>,
    fileName: string,
  ): Promise<LimitReached | null> {
    const { store, outbox, scratch, log } = this.#ports;
    const { mailbox, folder } = session;
    const toGateways = claimFile(scratch, sealedUploadPath(folder, 'post', upload));
    const toMailbox = claimFile(scratch, sealedUploadPath(folder, 'own', upload));
    const isDuplicate = (await store.getItem(mailbox, `s.${id}`)) !== null;
    const exceeded = isDuplicate ? null : await this.#admit(session, lstatSync(toGateways).size);
    if (isDuplicate || exceeded) {
      for (const path of [toGateways, toMailbox]) rmSync(path, { force: true });
      return exceeded;
    }
    outbox.put(fileName, toGateways);
    await storeItem(store, session, { name: `s.${id}`, version: 1, signIn }, toMailbox).catch(
      (error: Error) =>
        log.warn({ error: error.message }, 'message submitted, but could not be saved in the Sent folder'),
    );
    return null;
  }

  /** Usage is counted from the rows of sent messages, which survive deletion and restarts and are replicated. */
  async #admit({ mailbox, network }: SubmittingSession, sizeBytes: number): Promise<LimitReached | null> {
    if (await this.isFull(mailbox)) return { limit: 'stored', waitMs: 0 };
    const fromSender = (await this.#ports.store.listAllItems(mailbox)).filter(({ name }) =>
      name.startsWith('s.'),
    );
    const next = { atMs: Date.now(), sizeBytes };
    const fromNetwork = this.#usageByNetwork.get(network);
    const exceeded = findReachedLimit(this.#limits, { fromSender, fromNetwork }, next);
    if (exceeded === null) this.#usageByNetwork.add(network, next);
    return exceeded;
  }
}

/** Moves a file out of the session's reach, since the session may exit or keep writing. Rejects anything but a regular file. */
function claimFile(scratch: string, path: string): string {
  if (!lstatSync(path).isFile()) throw new Error('not a file');
  const claimed = join(scratch, randomBytes(16).toString('hex'));
  renameSync(path, claimed);
  return claimed;
}

/** Copies a claimed file into the mailbox, and removes it. */
async function storeItem(
  store: MailboxStore,
  { mailbox, retentionDays }: SubmittingSession,
  { name, version, signIn }: { name: string; version: number; signIn: readonly SignInMethod[] },
  path: string,
): Promise<void> {
  const atMs = Date.now();
  const expiresAtMs = atMs + retentionDays * DAY_MS;
  try {
    const content = createReadStream(path, { highWaterMark: READ_BYTES });
    await store.putItem(mailbox, { name, version, atMs, expiresAtMs, signIn }, content);
  } finally {
    rmSync(path, { force: true });
  }
}
