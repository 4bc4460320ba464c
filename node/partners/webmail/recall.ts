/** Recalls a message, withdraws access to it or changes its expiry, and reports the result to the gateways. */
import type { RecallOutcome } from '#domain/partners/webmail/message-status.ts';
import { findOtherMailboxWithItem } from './find-mailbox.ts';
import type { ChangeAccess } from './link/link-server.ts';
import type { WriteNote } from './note-writer.ts';
import type { AccessChangeDelivery } from './protocol/access-change.ts';
import { type ItemRow, isRecalled, mergeItemRows } from './store/mailbox-rows.ts';
import type { MailboxStore } from './store/mailbox-store.ts';

export function createAccessChanger(
  store: Pick<MailboxStore, 'updateItem' | 'mergeItem' | 'findMailboxes' | 'getItem'>,
  writeNote: WriteNote,
): ChangeAccess {
  return async (request) => {
    const { name, server, requestedAtMs } = request;
    const { action } = request.change;
    const mailbox = (await findOtherMailboxWithItem(store, request.mailbox, name)) ?? request.mailbox;
    const atMs = Date.now();
    let row = await store.updateItem(mailbox, name, (current) => applyChange(current, request, atMs));
    if (row === null) {
      // The gateway tries again.
      if (action === 'expire')
        throw Object.assign(new Error('the message has not arrived yet'), { statusCode: 409 });
      // The message has not arrived yet; this tombstone discards it when it does.
      const tombstone = { name, version: 1, atMs, expiresAtMs: null, sizeBytes: 0 };
      row = { ...applyChange(tombstone, request, atMs), goneAtMs: atMs };
      await store.mergeItem(mailbox, row);
    }
    const { about } = row; // The message's encrypted metadata.
    const result = {
      mailbox,
      item: name,
      atMs,
      server,
      found: toRecallOutcome(row, action),
      ...(about && { about }),
    };
    writeNote(
      action === 'recall'
        ? { note: 'recalled', ...result }
        : { note: 'access-changed', ...result, action, requestedAtMs },
    );
  };
}

function applyChange(row: ItemRow, { change, requestedAtMs }: AccessChangeDelivery, atMs: number): ItemRow {
  if (row.goneAtMs !== undefined) return row;
  switch (change.action) {
    case 'recall':
      return row.readAtMs === undefined ? { recalledAtMs: atMs, ...row } : row;
    case 'withdraw':
      return { ...row, withdrawnAtMs: atMs, goneAtMs: atMs };
    case 'expire':
      return mergeItemRows(row, { ...row, newExpiry: { atMs: requestedAtMs, untilMs: change.untilMs } });
  }
}

function toRecallOutcome(row: ItemRow, action: AccessChangeDelivery['change']['action']): RecallOutcome {
  const isRead = row.readAtMs !== undefined;
  if (action === 'expire' && (row.goneAtMs !== undefined || isRecalled(row))) return 'gone';
  if (isRead) return 'read';
  const wasRevoked = (row.recalledAtMs ?? row.withdrawnAtMs) !== undefined;
  return action === 'expire' || wasRevoked ? 'unread' : 'gone';
}
