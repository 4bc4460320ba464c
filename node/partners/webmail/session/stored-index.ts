/** Saves and deletes the index of a large mailbox's headers (mailbox/header-cache.ts), which is stored like a draft. */

import { buildSentHeader, EMPTY_FORM } from '#node/partners/webmail/compose/compose-form.ts';
import { getComposer } from '#node/partners/webmail/compose/composer.ts';
import { newUploadId } from '#node/partners/webmail/compose/drafts.ts';
import type { Session } from './session.ts';

export async function saveIndex(session: Session): Promise<void> {
  const created = await session.getMailbox().buildIndex();
  if (!created) return;
  const upload = newUploadId();
  const header = buildSentHeader(EMPTY_FORM, '', created.content.length, 0); // A placeholder that is never read.
  const { signIn, publicKey } = session.keyring.getSealingOptions();
  const uploads = await getComposer(session).getUploads();
  await uploads.writeDraft(upload, header, created.content, publicKey);
  await session.parent.saveDraft({ name: `c.${upload}`, baseVersion: 0, upload, signIn });
  await removeAll(session, created.replaced);
}

/** Called after deleting messages, so that no trace of them remains. */
export async function dropIndex(session: Session): Promise<void> {
  const items = await session.parent.listItems({});
  const indexes = items.map(({ name }) => name).filter((name) => name.startsWith('c.'));
  await removeAll(session, indexes);
}

async function removeAll({ parent }: Session, names: readonly string[]): Promise<void> {
  for (const name of names) await parent.setFlag({ name, flag: 'gone' });
}
