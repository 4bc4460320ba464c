/** What the webmail servers know of an account, and how they learn of a change without a mail. */

import type { Language } from '#domain/kernel/language.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import type { Delivery, MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type FollowingMail, type QueueHeader, queueIdOf } from '#node/storage/queue/queue-header.ts';
import { queueWriter } from '#node/storage/queue/queue-writer.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** In which language a partner is spoken to: her own choice, else that of the mail domain that writes. */
export const partnerLanguageOf = (
  { people }: Pick<ReadModels, 'people'>,
  { language }: Pick<WebmailAccount, 'language'>,
  sender: string,
): Language => language ?? people.domainOf(sender)?.settings.language ?? 'en';

export function mailboxRecord(account: WebmailAccount, language: MailboxRecord['language']): MailboxRecord {
  const { status, name, publicKey, password, lock, chosenAt, untold, version, secondRemoved } = account;
  const isClosed = status === 'closed';
  return {
    ...{ v: 1, mailbox: name, publicKey, language, isClosed, changes: version },
    series: isClosed ? (untold ?? version) : password,
    lock: isClosed || chosenAt !== null ? null : lock,
    ...(secondRemoved > 0 && { secondRemoved }),
  };
}

/** A server that was away for longer than any mail waits has to learn of a closed account, too. */
const RECORD_LIFETIME_MS = 90 * 86_400_000;

interface Sending {
  readonly servers: readonly string[];
  readonly node: string;
  readonly nowMs: number;
  /** Leaves when the first server knows it. */
  readonly followedBy?: FollowingMail;
}

/** By the queue, as any mail: a server that is away gets it when it is back. Durable when it resolves. */
export const queueMailboxRecord = (
  layout: Layout,
  account: Pick<WebmailAccount, 'address'>,
  record: MailboxRecord,
  sending: Sending,
): Promise<void> => queueForMailbox(layout, account, () => ({ v: 1, record, item: null }), sending);

/** The same, with something else to say about the mailbox. */
export async function queueForMailbox(
  layout: Layout,
  { address }: Pick<WebmailAccount, 'address'>,
  deliveryFor: (server: string) => Delivery,
  { servers, node, nowMs, followedBy }: Sending,
): Promise<void> {
  const front = Buffer.from(`To: <${address}>\r\n\r\n`);
  const queue = queueWriter(layout);
  const headerFor = (server: string): QueueHeader => {
    const spoolId = `${node}.0.webmail-record`;
    const delivery = deliveryFor(server);
    const header: QueueHeader = {
      ...{ v: 1, spoolId, traceId: spoolId, createdAtMs: nowMs, zone: 'outside', kind: 'notice' },
      expiresAtMs: nowMs + RECORD_LIFETIME_MS,
      queueId: queueIdOf(spoolId, 0, [JSON.stringify(delivery), server, String(nowMs)]),
      envelope: {
        sender: null,
        recipients: [{ address, notify: ['NEVER'] }],
        body: '7BIT',
        smtpUtf8: false,
        requireTls: false,
        dsn: {},
      },
      webmail: { server, delivery, headerBytes: front.length },
    };
    if (!followedBy) return header;
    const then = [followedBy];
    return { ...header, then };
  };
  try {
    await queue.write(servers.map((server) => ({ header: headerFor(server), pieces: [front] })));
  } finally {
    await queue.close();
  }
}
