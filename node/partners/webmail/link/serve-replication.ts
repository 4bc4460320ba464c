/**
 * Replication between two webmail servers. They never connect to each other; a gateway copies each one's changes to the
 * other (node/mail/send/webmail/replicator.ts). A replacement server receives everything.
 *
 *   POST /copying                 requests the lease to be the replicating gateway
 *   GET  /changes                 rows changed since `after`, at most CHANGES_MAX
 *   POST /rows                    merges rows and returns those whose content is needed
 *   GET  /items/<mailbox>/<name>  an item's sealed content; PUT stores it
 *   GET  /failed-sign-ins         those since `after`, or of the last day; PUT merges them
 *   GET  /seen/<store>            the last change replicated from that store; PUT sets it
 *   GET  /lost                    rows whose files are missing from the disk
 */
import { createReadStream, statSync } from 'node:fs';
import type { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { DELIVERY_BYTES_MAX, ITEM_NAME, MAILBOX_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import { type FailedSignIns, failuresSchema } from '#node/partners/webmail/store/failed-sign-ins.ts';
import { itemRowSchema, mailboxRowSchema } from '#node/partners/webmail/store/mailbox-rows.ts';
import type { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import type { Sweep } from '#node/partners/webmail/store/sweep.ts';

const LEASE_MS = 60_000;
const CHANGES_MAX = 500;

const KEY = new RegExp(
  `^(mailbox|item)/(${MAILBOX_NAME.source.slice(1, -1)})(?:/(${ITEM_NAME.source.slice(1, -1)}))?$`,
);
const rowsSchema = z.strictObject({
  rows: z.array(z.object({ key: z.string().regex(KEY), row: z.unknown() })).max(CHANGES_MAX),
});

type Item = { Params: { mailbox: string; name: string }; Querystring: { row?: string } };

export function serveReplication(
  app: FastifyInstance,
  store: MailboxStore,
  sweep: Pick<Sweep, 'lost'>,
  failedSignIns: FailedSignIns,
): void {
  let lease = { holder: '', untilMs: 0 };

  app.post('/copying', async ({ body }) => {
    const { holder } = z.strictObject({ holder: z.string().max(100) }).parse(body);
    const isFree = holder === lease.holder || performance.now() > lease.untilMs;
    if (isFree) lease = { holder, untilMs: performance.now() + LEASE_MS };
    return { granted: isFree, store: store.id, last: store.last };
  });

  app.get<{ Querystring: { after: string } }>('/changes', async ({ query }) => ({
    changes: await store.changes(z.coerce.number().nonnegative().parse(query.after), CHANGES_MAX),
  }));

  /** Returns the key if the row's content is needed. Such a row is merged when its content arrives. */
  async function merge(key: string, row: unknown): Promise<string[]> {
    const [, kind, mailbox = ''] = KEY.exec(key) ?? [];
    if (kind === 'mailbox') {
      const owner = mailboxRowSchema.parse(row);
      if (owner.record.mailbox === mailbox) await store.mergeMailbox(owner);
      return [];
    }
    const item = itemRowSchema.parse(row);
    if (store.isWanted(mailbox, await store.item(mailbox, item.name), item)) return [key];
    await store.mergeItem(mailbox, item);
    return [];
  }

  app.post('/rows', async ({ body }) => {
    const { rows } = rowsSchema.parse(body);
    return { wanted: (await Promise.all(rows.map(({ key, row }) => merge(key, row)))).flat() };
  });

  app.get<Item>('/items/:mailbox/:name', async ({ params: { mailbox, name } }, reply) => {
    const item = MAILBOX_NAME.test(mailbox) && ITEM_NAME.test(name) ? await store.item(mailbox, name) : null;
    if (!item || !store.files.exists(mailbox, item)) return reply.code(404).send();
    const path = store.fileOf(mailbox, item);
    reply.header('content-length', statSync(path).size);
    return reply.type('application/octet-stream').send(createReadStream(path));
  });

  app.put<Item>(
    '/items/:mailbox/:name',
    { bodyLimit: DELIVERY_BYTES_MAX },
    async ({ params: { mailbox }, query, body }, reply) => {
      const { sizeBytes: _, ...item } = itemRowSchema.parse(JSON.parse(query.row ?? 'null'));
      if (!MAILBOX_NAME.test(mailbox)) return reply.code(400).send();
      await store.putItem(mailbox, item, body as Readable);
      return reply.code(204).send();
    },
  );

  app.get<{ Querystring: { after?: string } }>('/failed-sign-ins', async ({ query }) =>
    failedSignIns.since(z.string().default('').parse(query.after)),
  );
  app.put('/failed-sign-ins', async ({ body }, reply) => {
    failedSignIns.merge(failuresSchema.parse(body), Date.now());
    return reply.code(204).send();
  });

  app.get<{ Params: { store: string } }>('/seen/:store', async ({ params }) => ({
    number: await store.seenOf(params.store),
  }));
  app.put<{ Params: { store: string } }>('/seen/:store', async ({ params, body }, reply) => {
    await store.see(params.store, z.strictObject({ number: z.number().int() }).parse(body).number);
    return reply.code(204).send();
  });

  app.get('/lost', async () => ({
    rows: sweep
      .lost()
      .slice(0, CHANGES_MAX)
      .map(({ mailbox, row }) => ({ key: `item/${mailbox}/${row.name}`, row })),
  }));
}
