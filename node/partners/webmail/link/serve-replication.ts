/**
 * Replication between two webmail servers. They never connect to each other; a gateway copies each one's changes to the
 * other (node/mail/send/webmail/replicator.ts). A replacement server receives everything.
 */

import { createReadStream, statSync } from 'node:fs';
import type { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { DELIVERY_BYTES_MAX, ITEM_NAME, MAILBOX_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import { cursorRequestSchema, leaseRequestSchema } from '#node/partners/webmail/protocol/link-port.ts';
import { type FailedSignIns, failuresSchema } from '#node/partners/webmail/store/failed-sign-ins.ts';
import { itemRowSchema, mailboxRowSchema } from '#node/partners/webmail/store/mailbox-rows.ts';
import type { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import type { Sweep } from '#node/partners/webmail/store/sweep.ts';
import { serveRoute } from './serve-route.ts';

const LEASE_MS = 60_000;
const CHANGES_MAX = 500;

const ROW_KEY = new RegExp(
  `^(mailbox|item)/(${MAILBOX_NAME.source.slice(1, -1)})(?:/(${ITEM_NAME.source.slice(1, -1)}))?$`,
);
const rowsSchema = z.strictObject({
  rows: z.array(z.object({ key: z.string().regex(ROW_KEY), row: z.unknown() })).max(CHANGES_MAX),
});

export function serveReplication(
  app: FastifyInstance,
  store: MailboxStore,
  sweep: Pick<Sweep, 'listLost'>,
  failedSignIns: FailedSignIns,
): void {
  let lease = { holder: '', untilMs: 0 };

  serveRoute(app, 'acquireLease', async ({ body }) => {
    const { holder } = leaseRequestSchema.parse(body);
    const isFree = holder === lease.holder || performance.now() > lease.untilMs;
    if (isFree) lease = { holder, untilMs: performance.now() + LEASE_MS };
    return { granted: isFree, store: store.id, last: store.lastChangeNumber };
  });

  serveRoute(app, 'changes', async ({ query }) => ({
    changes: await store.listChanges(z.coerce.number().nonnegative().parse(query.after), CHANGES_MAX),
  }));

  serveRoute(app, 'mergeRows', async ({ body }) => {
    const { rows } = rowsSchema.parse(body);
    return { wanted: (await Promise.all(rows.map(({ key, row }) => mergeRow(store, key, row)))).flat() };
  });

  serveRoute(app, 'getItem', async ({ params: { mailbox, name } }, reply) => {
    const item =
      MAILBOX_NAME.test(mailbox) && ITEM_NAME.test(name) ? await store.getItem(mailbox, name) : null;
    if (!item || !store.files.exists(mailbox, item)) return reply.code(404).send();
    const path = store.filePath(mailbox, item);
    reply.header('content-length', statSync(path).size);
    return reply.type('application/octet-stream').send(createReadStream(path));
  });

  serveRoute(
    app,
    'putItem',
    async ({ params: { mailbox }, query, body }, reply) => {
      const { sizeBytes: _, ...item } = itemRowSchema.parse(JSON.parse(query.row ?? 'null'));
      if (!MAILBOX_NAME.test(mailbox)) return reply.code(400).send();
      await store.putItem(mailbox, item, body as Readable);
      return reply.code(204).send();
    },
    { bodyLimit: DELIVERY_BYTES_MAX },
  );

  serveRoute(app, 'failedSignIns', async ({ query }) =>
    failedSignIns.listSince(z.string().default('').parse(query.after)),
  );
  serveRoute(app, 'mergeFailedSignIns', async ({ body }, reply) => {
    failedSignIns.merge(failuresSchema.parse(body), Date.now());
    return reply.code(204).send();
  });

  serveRoute(app, 'getReplicationCursor', async ({ params }) => ({
    number: await store.getReplicationCursor(params.store),
  }));
  serveRoute(app, 'putReplicationCursor', async ({ params, body }, reply) => {
    await store.setReplicationCursor(params.store, cursorRequestSchema.parse(body).number);
    return reply.code(204).send();
  });

  serveRoute(app, 'listLostRows', async () => ({
    rows: sweep
      .listLost()
      .slice(0, CHANGES_MAX)
      .map(({ mailbox, row }) => ({ key: `item/${mailbox}/${row.name}`, row })),
  }));
}

/** Returns the key if the row's content is needed. Such a row is merged when its content arrives. */
async function mergeRow(store: MailboxStore, key: string, row: unknown): Promise<string[]> {
  const [, kind, mailbox = ''] = ROW_KEY.exec(key) ?? [];
  if (kind === 'mailbox') {
    const mailboxRow = mailboxRowSchema.parse(row);
    if (mailboxRow.record.mailbox === mailbox) await store.mergeMailbox(mailboxRow);
    return [];
  }
  const item = itemRowSchema.parse(row);
  if (store.needsContent(mailbox, await store.getItem(mailbox, item.name), item)) return [key];
  await store.mergeItem(mailbox, item);
  return [];
}
