/** Leaves the headers of a large mailbox for the next session (mailbox/header-catalogue.ts). */
import type { LetterHeader } from '#domain/partners/webmail/letter.ts';
import { newUploadId } from '#node/partners/webmail/writing/drafts.ts';
import { writingOf } from '#node/partners/webmail/writing/open-writing.ts';
import type { Session } from './session.ts';

const NO_LETTER: Omit<LetterHeader, 'atMs' | 'sizeBytes'> = {
  ...{ v: 1, from: '', to: '', cc: '', subject: '' },
  ...{ files: 0, writer: '', messageId: '' },
};

export async function keepCatalogue(session: Session): Promise<void> {
  const made = await session.mailbox().newCatalogue();
  if (!made) return;
  const upload = newUploadId();
  const header = { ...NO_LETTER, atMs: Date.now(), sizeBytes: made.content.length };
  await (await writingOf(session).files()).draft(upload, header, made.content);
  await session.parent.call('keepDraft', { name: `c.${upload}`, base: 0, upload });
  await removeAll(session, made.replaced);
}

/** After letters were deleted: nothing of them is to stay. */
export async function dropCatalogue(session: Session): Promise<void> {
  const items = await session.parent.call<readonly { readonly name: string }[]>('items', {});
  await removeAll(
    session,
    items.map(({ name }) => name).filter((name) => name.startsWith('c.')),
  );
}

async function removeAll({ parent }: Session, names: readonly string[]): Promise<void> {
  for (const name of names) await parent.call('mark', { name, what: 'gone' });
}
