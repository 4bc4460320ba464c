/** Writes notes (events that the gateways collect) to the outbox. A note is durable when the call returns. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { type Note, toNoteHeader } from './protocol/notes.ts';
import type { SharedSettings } from './protocol/shared-settings.ts';
import type { ItemRow } from './store/mailbox-rows.ts';
import type { Outbox } from './store/outbox.ts';

export type WriteNote = (note: Note) => void;

/** The note for a message that is deleted unread, so that its sender is notified. `about` is its encrypted metadata. */
export const expiredUnreadNote = (mailbox: string, { name, about }: ItemRow, atMs: number): Note => ({
  note: 'ended',
  mailbox,
  item: name,
  atMs,
  ...(about && { about }),
});

/** `folder` holds temporary files and must be on the outbox's file system. */
export function createNoteWriter(
  folder: string,
  outbox: Outbox,
  getSharedSettings: () => SharedSettings | null,
): WriteNote {
  return (note) => {
    const key = getSharedSettings()?.spoolKey;
    if (key === undefined) return; // Without a gateway there are no mailboxes.
    const header = toNoteHeader(note);
    const sealed = Buffer.concat(new Sealer(Buffer.from(key, 'base64url')).sealAll(header, []));
    const tempFile = join(folder, randomBytes(16).toString('hex'));
    writeFileSync(tempFile, sealed, { mode: FILE_MODE, flush: true });
    const [, , uniqueId] = newSpoolId('webmail', 1, note.atMs).split('.');
    outbox.put(`n.${uniqueId}`, tempFile);
  };
}
