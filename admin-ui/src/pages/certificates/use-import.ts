/** The state of the files in the import dialog, and the requests that preview and import them. */

import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { api, isApiError } from '#ui/api/client.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import { invalidate } from '#ui/api/query-client.ts';
import type { ImportReport } from '#ui/api/types.ts';
import { fileAsBase64 } from '#ui/components/files.ts';
import { useAction } from '#ui/components/use-action.ts';

export interface ImportedFile {
  readonly file: File;
  readonly password: string;
  /** `locked` means that the file needs a password. */
  readonly state: 'waiting' | 'locked' | 'previewed' | 'imported' | 'failed';
  readonly report: ImportReport | null;
  readonly error: unknown;
}

type ImportStep = (content: { fileName: string; base64: string; password: string }) => Promise<ImportReport>;

/**
 * Previews each file, and imports it once the operator has checked its content. A file that is unreadable or needs a
 * password does not block the others.
 */
export function useImport() {
  const [files, setFiles] = useState<readonly ImportedFile[]>([]);
  const updateFile = (changed: ImportedFile): void =>
    setFiles((current) => current.map((entry) => (entry.file === changed.file ? changed : entry)));

  async function runStep(
    entry: ImportedFile,
    step: ImportStep,
    nextState: 'previewed' | 'imported',
  ): Promise<void> {
    const { file, password } = entry;
    try {
      const report = await step({ fileName: file.name, base64: await fileAsBase64(file), password });
      updateFile({ ...entry, state: nextState, report, error: null });
    } catch (error) {
      const isLocked = isApiError(error) && error.data?.refusal === 'wrong-password';
      updateFile({ ...entry, state: isLocked ? 'locked' : 'failed', error });
    }
  }

  const preview = useAction(async (entries: readonly ImportedFile[]) => {
    for (const entry of entries)
      await runStep(entry, (content) => api.certificates.look.mutate(content), 'previewed');
  });
  const commit = useMutation({
    mutationFn: async (reason: string) => {
      for (const entry of files.filter(({ state }) => state === 'previewed')) {
        await runStep(entry, (content) => api.certificates.import.mutate({ ...content, reason }), 'imported');
      }
    },
    onSettled: () => invalidate(...CERTIFICATE_QUERIES),
  });
  return {
    files,
    isPending: preview.isPending || commit.isPending,
    reset: () => setFiles([]),
    selectFiles(selected: readonly File[]): void {
      const newFiles = selected.map(
        (file): ImportedFile => ({ file, password: '', state: 'waiting', report: null, error: null }),
      );
      setFiles(newFiles);
      preview.mutate(newFiles);
    },
    unlock: (entry: ImportedFile, password: string): void => preview.mutate([{ ...entry, password }]),
    commit: (reason: string): void => commit.mutate(reason),
  };
}
