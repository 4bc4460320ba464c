/**
 * Imports the items fetched from webmail servers (node/mail/send/webmail/poller.ts). Replies enter the pipeline as
 * incoming mail on their own listener; notifications change accounts or are written to the trace.
 *
 * A server is trusted only to identify the mailbox: sender, session and id are generated here, and mail goes only to
 * our own domains. An imported item is marked, and removed once its server has deleted its copy. An unreadable one is
 * set aside. One that only another gateway can understand is marked for `send` to return to the server.
 */

import { mkdirSync, readdirSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  type VisitorSubmissionHeader,
  visitorSubmissionId,
} from '#domain/partners/contact/visitor-submission.ts';
import {
  hasFromAddress,
  parseSubmissionName,
  type SubmissionHeader,
} from '#domain/partners/webmail/submission.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import type { SpoolReplicator } from '#node/cluster/shadow/clients/spool-replicator.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import { importVisitorMessage } from '#node/mail/protect/partners/contact/import-visitor-message.ts';
import {
  type BrowserMessage,
  partnerEnvelope,
  partnerSpoolId,
  spoolPartnerMail,
} from '#node/mail/protect/partners/portal/spool-partner-mail.ts';
import { type NoteHeader, parseNoteHeader } from '#node/partners/webmail/protocol/notes.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { isLogUnavailable } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type OpenedFile, openSealedFile } from '#node/storage/spool/sealed-file.ts';
import type { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import type { NotificationHandler } from './apply-notification.ts';
import { importUploadedKey } from './import-uploaded-key.ts';
import { resolvePdfMailboxOwner } from './pdf-mailboxes.ts';

const POLL_MS = 500;
const LOG_RETRY_MS = 3000;
/** During a partition, a gateway does not know the accounts and recalls of the other side. */
const UNKNOWN_GRACE_MS = 7 * DAY_MS;
const RETURN_INTERVAL_MS = 10_000;
/** Errors of the `keys` process, the disk or replication. */
const TRANSIENT_CODES = new Set(['unavailable', 'spool-full', 'spool-broken', 'spool-fault', 'not-copied']);
/** The prefix of a reply's file name. */
const REPLY_KIND = 'a';
const NOTIFICATION_FILE = /^n\.[0-9A-HJKMNP-TV-Z]{26}\.sgf$/;

export interface SubmissionPorts
  extends Pick<MailContext, 'settings' | 'node' | 'hostname' | 'models' | 'nowMs' | 'log'> {
  readonly layout: Pick<Layout, 'webmailSubmissions' | 'publishedHead'>;
  readonly keys: Pick<KeysPort, 'openSealedKey' | 'sealToken' | 'openToken' | 'pdfMailboxName'>;
  readonly spool: SpoolWriter;
  readonly replicator: Pick<SpoolReplicator, 'spoolingHook' | 'idPrefix'>;
  readonly handleNotification: NotificationHandler;
  readonly write: WriteSystemMail;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
}

/** `all-deferred`: the other items would fail too, so they wait for the next poll. */
type ImportOutcome = 'taken' | 'refused' | 'deferred' | 'all-deferred';

/** Returns a function that stops the import. */
export function startSubmissionImport(ports: SubmissionPorts): () => Promise<void> {
  const folder = ports.layout.webmailSubmissions;
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  let lastError = '';

  /** When the deferred items are next tried. One that waits for the event log does not delay the others. */
  const retryAtMs = new Map<string, number>();
  /** Items that could not be returned to the server, and when to offer them again. */
  const returnAtMs = new Map<string, number>();

  async function importAll(signal: AbortSignal): Promise<void> {
    const names = readdirSync(folder).sort();
    for (const [name, atMs] of returnAtMs) if (atMs <= performance.now()) returnAtMs.delete(name);
    for (const name of names) {
      if (signal.aborted) return;
      const importItem = chooseImport(ports, name);
      if (!importItem || performance.now() < (retryAtMs.get(name) ?? 0)) continue;
      let outcome: ImportOutcome = 'taken';
      try {
        await importItem(join(folder, name));
      } catch (error) {
        outcome = handleFailure(name, error);
      }
      if (outcome === 'all-deferred') return;
      if (outcome === 'deferred') continue;
      mark(name, outcome);
      syncFolder(folder);
    }
  }

  /** Logs the failure, and schedules the next attempt if there is to be one. */
  function handleFailure(name: string, error: unknown): ImportOutcome {
    const { code = '', message, syscall } = error as NodeJS.ErrnoException;
    if (code === 'too-early') return 'deferred';
    if (
      code === 'not-known-here' &&
      ports.nowMs() - statSync(join(folder, name)).mtimeMs < UNKNOWN_GRACE_MS
    ) {
      returnToServer(name);
      return 'deferred';
    }
    const isItemAtFault = !isLogUnavailable(error) && !TRANSIENT_CODES.has(code) && syscall === undefined;
    if (isItemAtFault) {
      ports.log.error({ name, error: message }, 'import from webmail rejected');
      return 'refused';
    }
    if (message !== lastError) ports.log.warn({ name, error: message }, 'import from webmail deferred');
    lastError = message;
    if (isLogUnavailable(error)) {
      retryAtMs.set(name, performance.now() + LOG_RETRY_MS);
      return 'deferred'; // Replies do not need the event log.
    }
    return syscall === undefined ? 'all-deferred' : 'deferred'; // A system call may fail for this file only.
  }

  function returnToServer(name: string): void {
    if (returnAtMs.has(name)) return;
    returnAtMs.set(name, performance.now() + RETURN_INTERVAL_MS);
    mark(name, 'unknown');
  }

  function mark(name: string, suffix: 'taken' | 'refused' | 'unknown'): void {
    const path = join(folder, name);
    retryAtMs.delete(name);
    renameSync(path, `${path}.${suffix}`);
  }

  return poll(POLL_MS, importAll, (error) =>
    ports.log.error({ error: error.message }, 'import from webmail failed'),
  );
}

/** The import for the kind of item that a file's name indicates; null if the file is not waiting to be imported. */
function chooseImport(ports: SubmissionPorts, fileName: string): ((path: string) => Promise<void>) | null {
  const itemName = fileName.replace(/\.sgf$/, '');
  const visitorId = visitorSubmissionId(itemName);
  if (visitorId !== null) return (path) => importFromVisitor(ports, visitorId, path);
  const submission = parseSubmissionName(itemName);
  if (submission?.kind === REPLY_KIND) return (path) => importReply(ports, submission, path);
  if (submission)
    return (path) => importUploadedKey(ports, requireAccount(ports, submission.mailbox), submission.id, path);
  return NOTIFICATION_FILE.test(fileName) ? (path) => importNotification(ports, path) : null;
}

function requireAccount({ models }: SubmissionPorts, mailbox: string): WebmailAccount {
  const account = models.webmail.findAccountByName(mailbox);
  if (!account) throw Object.assign(new Error('unknown mailbox'), { code: 'not-known-here' });
  return account;
}

async function importNotification(ports: SubmissionPorts, path: string): Promise<void> {
  const file = await openSealedFile<NoteHeader>(path, (box) => ports.keys.openSealedKey({ box }));
  file.close();
  const note = parseNoteHeader(file.header);
  await ports.handleNotification(note, ports.models.webmail.findAccountByName(note.mailbox));
}

async function importReply(
  ports: SubmissionPorts,
  { id, mailbox }: { readonly id: string; readonly mailbox: string },
  path: string,
): Promise<void> {
  const { models } = ports;
  return withSealedFile(path, ports.keys, async (file: OpenedFile<SubmissionHeader>) => {
    const { header: submission, octets } = file;
    const { pdfProof } = submission;
    const address = pdfProof
      ? await resolvePdfMailboxOwner(ports, mailbox, pdfProof)
      : requireAccount(ports, mailbox).address;
    if (!hasFromAddress(octets, address)) throw new Error('the author is not the owner of the mailbox');
    const recipients = submission.recipients.filter(
      (recipient) => models.users.findDomain(recipient) !== null,
    );
    if (recipients.length === 0) throw new Error('no recipient is in a hosted domain');
    // Identical on all gateways, so that mailboxes can deduplicate the message if two import it
    // (docs/reference/webmail.md).
    const messageId = `<${id}@${recipients[0]?.split('@').at(-1)}>`;
    const { peerAddress } = submission;
    await spoolMessage(ports, {
      id,
      listener: 'webmail',
      author: address,
      recipients,
      peerAddress,
      octets,
      messageId,
    });
  });
}

const importFromVisitor = (ports: SubmissionPorts, id: string, path: string): Promise<void> =>
  withSealedFile(path, ports.keys, (file: OpenedFile<VisitorSubmissionHeader>) =>
    importVisitorMessage(ports, id, file, (message) => spoolMessage(ports, message)),
  );

async function spoolMessage(ports: SubmissionPorts, message: BrowserMessage): Promise<void> {
  const { listener, author, peerAddress } = message;
  const spoolId = partnerSpoolId(ports.replicator, message.id);
  const header: SpoolHeader = {
    v: 1,
    spoolId,
    envelope: partnerEnvelope(author, message.recipients),
    session: {
      sessionId: spoolId,
      listener,
      zone: 'outside',
      helo: listener,
      esmtp: true,
      tls: null,
      authenticatedAs: author,
      peerAddress,
      peerPort: 0,
      localPort: 0,
      receivedAtMs: ports.nowMs(),
    },
    sizeBytes: message.octets.sizeBytes,
    messageIdMade: null,
  };
  await spoolPartnerMail(
    ports,
    { ...message, header, from: listener },
    ports.replicator.spoolingHook(spoolId),
  );
}
