/** Uploads a large file in chunks, resuming after a lost connection, and then polls the import job. */

import { useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { api } from '../../../api/client.ts';
import { TextError } from '../../../api/error-text.ts';
import { invalidate } from '../../../api/query-client.ts';
import type { ImportJob } from '../../../api/types.ts';
import { fileAsBase64, saveFile } from '../../../components/files.ts';
import { useAction } from '../../../components/use-action.ts';

const PART_BYTES = 4 * 1024 * 1024;
const POLL_MS = 1_000;
const RETRIES = 5;

interface ImportRequest {
  readonly file: File;
  readonly passwords: File | null;
  readonly password: string;
  readonly reason: string;
  /** Preview only: report the file's content without importing it. */
  readonly look: boolean;
}

export function useImportJob() {
  const [id, setId] = useState<string | null>(null);
  const [sent, setSent] = useState<number | null>(null);
  const save = useAction(() => api.imports.report.query({ id: id ?? '' }).then(saveFile));
  const begin = useMutation({
    mutationFn: async ({ file, passwords, password, reason, look }: ImportRequest) => {
      const job = crypto.randomUUID();
      setId(null);
      save.reset();
      for (let offset = 0; offset < file.size; ) {
        setSent(offset / file.size);
        const base64 = await fileAsBase64(new File([file.slice(offset, offset + PART_BYTES)], file.name));
        offset = await withRetries(
          async () => (await api.imports.upload.mutate({ id: job, offset, base64 })).receivedBytes,
        );
      }
      const passwordsBase64 = passwords ? await fileAsBase64(passwords) : '';
      const request = { id: job, fileName: file.name, password, passwordsBase64, reason, look };
      await withRetries(() => api.imports.start.mutate(request));
      setId(job);
    },
    onSettled: () => setSent(null),
  });
  const query = useQuery({
    queryKey: ['imports', id],
    queryFn: async (): Promise<ImportJob> => {
      const state = await api.imports.state.query({ id: id ?? '' });
      if (state.state === 'gone') throw new TextError('importMany.gone');
      if (state.state === 'done') await invalidate(['certificates']);
      return state;
    },
    enabled: id !== null,
    refetchInterval: ({ state }) => (state.data?.state === 'done' || state.error ? false : POLL_MS),
  });
  return {
    begin: (request: ImportRequest): void => begin.mutate(request),
    /** The most recent request. */
    request: begin.variables,
    sent,
    state: query.data,
    error: begin.error ?? query.error ?? save.error,
    isRunning: begin.isPending || (id !== null && query.data?.state !== 'done' && !query.error),
    save: (): void => save.mutate(),
  };
}

/** Retries after a network error. This is safe because the server tracks what it has received. */
async function withRetries<T>(send: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await send();
    } catch (error) {
      const isNetworkError = !(error as { data?: unknown }).data; // There was no response from the server.
      if (!isNetworkError || attempt >= RETRIES) throw error;
      await new Promise((resolve) => setTimeout(resolve, attempt * POLL_MS));
    }
  }
}
