/** Files to import: each is looked at first, and imported when the operator has compared what it holds. One that cannot be
 * read, or wants a password, holds up none of the others. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { api, isApiError } from '../../api/client.ts';
import { TextError } from '../../api/error-text.ts';
import { invalidate } from '../../api/query-client.ts';
import type { ImportReport } from '../../api/types.ts';
import { fileAsBase64 } from '../../components/save-file.ts';
import { useAction } from '../../components/use-action.ts';

const FILE_BYTES_MAX = 10 * 1024 * 1024; // The server takes no more.

export interface ImportedFile {
  readonly file: File;
  readonly password: string;
  /** `locked`: its password is wanted. */
  readonly state: 'waiting' | 'locked' | 'looked-at' | 'imported' | 'failed';
  readonly report: ImportReport | null;
  readonly error: unknown;
}

type Step = (content: { fileName: string; base64: string; password: string }) => Promise<ImportReport>;

export function useImport() {
  const [files, setFiles] = useState<readonly ImportedFile[]>([]);
  const put = (changed: ImportedFile): void =>
    setFiles((all) => all.map((one) => (one.file === changed.file ? changed : one)));

  async function take(one: ImportedFile, step: Step, then: 'looked-at' | 'imported'): Promise<void> {
    const { file, password } = one;
    try {
      if (file.size > FILE_BYTES_MAX) throw new TextError('import.tooBig');
      const report = await step({ fileName: file.name, base64: await fileAsBase64(file), password });
      put({ ...one, state: then, report, error: null });
    } catch (error) {
      const isLocked = isApiError(error) && error.data?.refusal === 'wrong-password';
      put({ ...one, state: isLocked ? 'locked' : 'failed', error });
    }
  }

  const preview = useAction(async (wanted: readonly ImportedFile[]) => {
    for (const one of wanted)
      await take(one, (content) => api.certificates.look.mutate(content), 'looked-at');
  });
  const record = useMutation({
    mutationFn: async (reason: string) => {
      for (const one of files.filter(({ state }) => state === 'looked-at')) {
        await take(one, (content) => api.certificates.import.mutate({ ...content, reason }), 'imported');
      }
    },
    onSettled: () => invalidate(['certificates']),
  });
  return {
    files,
    isPending: preview.isPending || record.isPending,
    reset: () => setFiles([]),
    choose(chosen: readonly File[]): void {
      const fresh = chosen.map((file): ImportedFile => {
        return { file, password: '', state: 'waiting', report: null, error: null };
      });
      setFiles(fresh);
      preview.mutate(fresh);
    },
    unlock: (one: ImportedFile, password: string): void => preview.mutate([{ ...one, password }]),
    record: (reason: string): void => record.mutate(reason),
  };
}
