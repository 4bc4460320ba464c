/** Puts notes for the gateways among what partners have written; durable when it returns. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { writeSynced } from '#node/platform/files/write-durable.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import type { Note, NoteHeader } from './protocol/notes.ts';
import type { SharedSettings } from './protocol/shared-settings.ts';
import type { ItemRow } from './store/mailbox-rows.ts';
import type { Outbox } from './store/outbox.ts';

export type WriteNote = (note: Note) => void;

/** A letter goes, and its sender believes that it arrived. */
export const neverRead = (mailbox: string, { name, about }: ItemRow, atMs: number): Note => ({
  ...{ note: 'ended', mailbox, item: name, atMs },
  ...(about && { about }),
});

/** `folder`: of drafts, on the same file system as the posts. */
export function noteWriter(folder: string, posts: Outbox, shared: () => SharedSettings | null): WriteNote {
  return (note) => {
    const key = shared()?.spoolKey;
    if (key === undefined) return; // No gateway, no mailbox.
    const header: NoteHeader = { v: 1, told: note }; // legacy name
    const sealed = Buffer.concat(new Sealer(Buffer.from(key, 'base64url')).whole(header, []));
    const draft = join(folder, randomBytes(16).toString('hex'));
    writeSynced(draft, sealed);
    posts.put(`n.${newSpoolId('webmail', 1, note.atMs).split('.')[2]}`, draft);
  };
}
