/**
 * Takes from the sessions what partners have written: two sealed files of each mail, one for the gateways and one for the mailbox of
 * its writer. The server can read neither.
 *
 * The mail is put on its way first: after a crash between the two steps it is missing in the list of sent mails, never lost.
 */
import { randomBytes } from 'node:crypto';
import { createReadStream, lstatSync, renameSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { formatSubmissionName, parseSubmissionName } from '#domain/partners/webmail/submission.ts';
import { ITEM_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import type { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import type { Outbox } from '#node/partners/webmail/store/outbox.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ComposeCalls } from './compose-calls.ts';
import { sealedFileAt } from './compose-calls.ts';

const COPIES = 4; // To the gateways and to the mailbox, in base64; the latter twice for a moment.
const READ_BYTES = 1024 * 1024; // Each piece is a write of the store.
const TAKEN_MS = 8_000; // Gateways come every second; a browser that waits longer looks broken.

interface Ports {
  readonly store: MailboxStore;
  readonly posts: Outbox;
  /** For moments, on the file system of the store. */
  readonly scratch: string;
  readonly freeBytesMin: number;
  readonly log: Log;
}

interface Writer {
  readonly mailbox: string;
  /** The session's own. */
  readonly folder: string;
  readonly keepDays: number;
}

export function submissionReceiver({
  store,
  posts,
  scratch,
  freeBytesMin,
  log,
}: Ports): (writer: Writer) => ComposeCalls {
  const turns = new Map<string, Promise<unknown>>();
  /** One after the other, of all sessions of a mailbox: two of them may have the same form, or the same draft. */
  function serialise<T>(mailbox: string, run: () => Promise<T>): Promise<T> {
    const done = (turns.get(mailbox) ?? Promise.resolve()).then(run);
    const ended = done
      .catch(() => {})
      .then(() => {
        if (turns.get(mailbox) === ended) turns.delete(mailbox);
      });
    turns.set(mailbox, ended);
    return done;
  }

  /** Out of the session's hands: it may end, or write on. A name that leads elsewhere is refused. */
  function claimFile(path: string): string {
    if (!lstatSync(path).isFile()) throw new Error('not a file');
    const own = join(scratch, randomBytes(16).toString('hex'));
    renameSync(path, own);
    return own;
  }

  return ({ mailbox, folder, keepDays }) => {
    async function keep(name: string, version: number, path: string): Promise<void> {
      const atMs = Date.now();
      const expiresAtMs = atMs + keepDays * DAY_MS;
      try {
        await store.putItem(
          mailbox,
          { name, version, atMs, expiresAtMs },
          createReadStream(path, { highWaterMark: READ_BYTES }),
        );
      } finally {
        rmSync(path, { force: true });
      }
    }

    return {
      hasRoom({ sizeBytes }) {
        const { bavail, bsize } = statfsSync(scratch);
        return bavail * bsize - COPIES * sizeBytes >= freeBytesMin;
      },
      async send({ id, upload }) {
        const post = formatSubmissionName({ kind: 'a', id, mailbox });
        if (parseSubmissionName(post) === null) throw new Error('invalid message ID');
        await serialise(mailbox, async () => {
          const [toGateways, toMailbox] = [
            claimFile(sealedFileAt(folder, 'post', upload)),
            claimFile(sealedFileAt(folder, 'own', upload)),
          ];
          if ((await store.item(mailbox, `s.${id}`)) !== null) {
            for (const path of [toGateways, toMailbox]) rmSync(path, { force: true });
            return;
          }
          posts.put(post, toGateways);
          await keep(`s.${id}`, 1, toMailbox).catch((error: Error) =>
            log.warn(
              { error: error.message },
              'message submitted, but could not be saved in the Sent folder',
            ),
          );
        });
        return posts.whenTaken(post, TAKEN_MS);
      },
      async sendKey({ upload }) {
        const post = formatSubmissionName({ kind: 'k', id: upload, mailbox });
        posts.put(post, claimFile(sealedFileAt(folder, 'post', upload)));
        return posts.whenTaken(post, TAKEN_MS);
      },
      waiting: () =>
        posts.list().flatMap(({ name }) => {
          const written = parseSubmissionName(name);
          return written?.kind === 'a' && written.mailbox === mailbox ? [written.id] : [];
        }),
      keepDraft: ({ name, base, upload }) =>
        serialise(mailbox, async () => {
          // A catalogue of letters is kept in the same way.
          if (!/^[cd]\./.test(name) || !ITEM_NAME.test(name)) throw new Error('invalid draft name');
          const path = claimFile(sealedFileAt(folder, 'own', upload));
          const known = await store.item(mailbox, name);
          if (known?.goneAtMs !== undefined || (known?.version ?? 0) !== base) {
            rmSync(path, { force: true });
            return null;
          }
          await keep(name, base + 1, path);
          return base + 1;
        }),
    };
  };
}
