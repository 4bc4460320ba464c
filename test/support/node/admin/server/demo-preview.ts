/** A preview with hostile text, for admin API tests. */
import type { MessagePreview, PreviewPart } from '#domain/mail/message-preview.ts';
import type { HeldRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';

const part = (fields: Partial<PreviewPart>): PreviewPart => ({
  ...{ kind: 'attachment', depth: 0, name: '', type: 'application/pdf', sizeBytes: 48_000 },
  ...{ text: '', isCut: false, unreadable: [], ...fields },
});

export const demoPreview: MessagePreview = {
  fields: [
    { name: 'Received', value: 'from mail.example.org by gateway.example.org' },
    { name: 'From', value: 'Anna <anna@example.org>' },
    { name: 'To', value: 'otto@old.example' },
    { name: 'Subject', value: 'Discharge letter' },
  ],
  parts: [
    part({
      kind: 'html',
      type: 'text/html',
      sizeBytes: 900,
      text: `Dear Otto,\n\n<img src="/pixel.gif"> <a href="/click">Click</a>\n<https://old.example/${'x'.repeat(80)}>`,
    }),
    part({ name: 'letter.pdf', text: 'Diagnosis: fracture of the left radius', isCut: true }),
    part({ name: 'scan.pdf', unreadable: ['no-text'] }),
  ],
  isDecrypted: false,
  isCut: false,
};

export function demoPreviews(
  held: readonly HeldRow[],
  done: (name: string, by: Actor) => void,
): AdminServices['preview'] {
  return {
    async target({ holdId }) {
      const row = held.find((item) => item.holdId === holdId);
      if (!row) throw new AdminRefusal('unknown', 'This message is not in quarantine.');
      return row;
    },
    async show(_, by) {
      done('preview', by);
      return demoPreview;
    },
  };
}
