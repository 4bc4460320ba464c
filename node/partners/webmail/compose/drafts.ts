/**
 * The drafts of a mailbox, sealed to its key. Every change is a new version, which detects conflicting edits from two
 * devices.
 */
import type { Keyring, SealingOptions } from '#node/partners/webmail/mailbox/keyring.ts';
import { openMailboxFile } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import { SealedFileError } from '#node/storage/spool/sealed-file.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import type { ComposeParent } from './compose-calls.ts';
import { buildSentHeader, type ComposeForm, readDraft, serialiseDraft } from './compose-form.ts';
import type { SealedUploads } from './sealed-uploads.ts';

export interface DraftRef {
  /** `d.…`, or empty if it has never been saved. */
  readonly name: string;
  readonly version: number;
}

export const NO_DRAFT: DraftRef = { name: '', version: 0 };

export interface Drafts {
  /** Newest first. `ref` identifies the draft and its version. */
  list(): Promise<readonly { readonly ref: DraftRef; readonly atMs: number; readonly form: ComposeForm }[]>;
  /** Returns null if the draft was sent or removed. */
  read(name: string): Promise<{ readonly ref: DraftRef; readonly form: ComposeForm } | null>;
  /**
   * `isConflictCopy`: the draft was changed, sent or removed elsewhere since `ref` was read, so the text was saved as a new
   * draft. Rejects with SpoolError if the disk is full.
   */
  save(
    ref: DraftRef,
    form: ComposeForm,
  ): Promise<{ readonly ref: DraftRef; readonly isConflictCopy: boolean }>;
  remove(name: string): Promise<void>;
}

/** The last part of a spool id: sorted by time. */
export const newUploadId = (): string => newSpoolId('webmail', 1, Date.now()).split('.')[2] ?? '';

export function createDrafts(
  folder: string,
  keyring: Keyring,
  {
    getUploads,
    getSealingOptions,
  }: { getUploads(): Promise<SealedUploads>; getSealingOptions(original: string): Promise<SealingOptions> },
  parent: ComposeParent,
): Drafts {
  const listRows = async (): Promise<ItemRow[]> =>
    (await parent.listItems({})).filter(({ name }) => name.startsWith('d.'));

  async function readDraftRow(row: ItemRow): Promise<ComposeForm> {
    const file = await openMailboxFile(folder, keyring, row);
    try {
      return readDraft(file.octets.slice(0, file.octets.sizeBytes));
    } finally {
      file.close();
    }
  }

  async function saveAs({ name, version }: DraftRef, form: ComposeForm): Promise<DraftRef | null> {
    const upload = newUploadId();
    const content = serialiseDraft(form);
    const { signIn, publicKey } = await getSealingOptions(form.about);
    const uploads = await getUploads();
    await uploads.writeDraft(upload, buildSentHeader(form, '', content.length, 0), content, publicKey);
    const saved = await parent.saveDraft({ name, baseVersion: version, upload, signIn });
    return saved === null ? null : { name, version: saved };
  }

  return {
    async list() {
      const drafts = [];
      for (const row of await listRows()) {
        const { name, version, atMs } = row;
        const form = await readDraftRow(row).catch((error: Error & { code?: string }) => {
          // A damaged or just-sent draft must not hide the others.
          if (error instanceof SealedFileError || error.code === 'ENOENT') return null;
          throw error;
        });
        if (form) drafts.push({ ref: { name, version }, atMs, form });
      }
      return drafts.sort((a, b) => b.atMs - a.atMs);
    },
    async read(name) {
      const row = (await listRows()).find((candidate) => candidate.name === name);
      return row ? { ref: { name, version: row.version }, form: await readDraftRow(row) } : null;
    },
    async save(ref, form) {
      const fresh = { name: `d.${newUploadId()}`, version: 0 };
      const saved = await saveAs(ref.name === '' ? fresh : ref, form);
      if (saved) return { ref: saved, isConflictCopy: false };
      const copy = await saveAs(fresh, form);
      if (!copy) throw new Error('the new draft already exists');
      return { ref: copy, isConflictCopy: true };
    },
    async remove(name) {
      if (name.startsWith('d.')) await parent.setFlag({ name, flag: 'gone' });
    },
  };
}

/** Reads the draft reference from the form. */
export function readDraftRef(fields: URLSearchParams): DraftRef {
  const name = fields.get('draft') ?? '';
  const version = Number(fields.get('version') ?? 0);
  return /^d\.[0-9A-HJKMNP-TV-Z]{26}$/.test(name) && Number.isSafeInteger(version) && version > 0
    ? { name, version }
    : NO_DRAFT;
}
